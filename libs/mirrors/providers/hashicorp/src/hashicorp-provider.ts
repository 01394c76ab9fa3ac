import type { CloudProvider, ProviderContext, TargetLimits } from '@env-cli/outbox';
import { render, type StoreRules, type TargetDefinition, type StoreCalls, type StoredSecrets } from '@env-cli/provider-common';

import { consulTargetOf, type HashicorpTarget, nomadTargetOf } from './hashicorp-target.ts';
import { HttpApi } from './http-api.ts';
import { consulValueBytesMax, nomadItemsBytesMax } from './limits.ts';
import { ConsulStore } from './consul-store.ts';
import { NomadStore, stampItem } from './nomad-store.ts';
import { type MemberEnvironment, variablesOf } from './server-access.ts';
import { storedServerOf } from './stored-server.ts';

/** The limit of concurrent deliveries allows a target to take a second for each call. */
function limitsOf(program: string, { optionValues }: HashicorpTarget): TargetLimits {
  const callsPerSecond = Number(optionValues['calls_per_second']);
  const callsBurst = Math.ceil(callsPerSecond / 4);
  return {
    callMsMax: 15_000,
    callsPerSecond,
    callsBurst,
    quota: `${program}/${optionValues['server']}`,
    deliveriesMax: callsPerSecond,
    perMember: false,
  };
}

const consulRules: StoreRules = {
  nameProblem: () => null,
  valueProblem: ({ length }) =>
    length > consulValueBytesMax ? `it has ${length} bytes, and Consul accepts ${consulValueBytesMax}` : null,
  attributes: () => '',
};

const nomadRules: StoreRules = {
  nameProblem: (name) =>
    /^[A-Za-z0-9_~/-]{1,128}$/.test(name)
      ? null
      : `Nomad does not accept the name ${name}: it must have at most 128 letters, digits and _~/- (rename the environment)`,
  valueProblem: ({ length }) =>
    length > nomadItemsBytesMax
      ? `the environment has ${length} bytes, and a Nomad variable can have at most ${nomadItemsBytesMax}`
      : null,
  attributes: () => '',
};

/** Opens the target of a mirror to Consul. Throws `TargetError` (`refused`) if the definition is not valid. */
export function openConsulTarget(
  definition: TargetDefinition,
  context: ProviderContext,
  env: MemberEnvironment,
  stored?: StoredSecrets,
): CloudProvider {
  const target = consulTargetOf(definition);
  return opened('consul', target, consulRules, new ConsulStore(target, context, apiOf('consul', target, env, stored)));
}

/** As {@link openConsulTarget}, for Nomad. */
export function openNomadTarget(
  definition: TargetDefinition,
  context: ProviderContext,
  env: MemberEnvironment,
  stored?: StoredSecrets,
): CloudProvider {
  const target = nomadTargetOf(definition);
  const provider = opened('nomad', target, nomadRules, new NomadStore(target, context, apiOf('nomad', target, env, stored)));
  return {
    ...provider,
    render: (environment, variables) => {
      const reserved = variables.find(({ name }) => name === stampItem);
      if (reserved === undefined) return provider.render(environment, variables);
      const reason = `${stampItem} is the name of the item with the stamp: rename the variable`;
      const refusals = [{ variable: stampItem, reason }];
      const names = variables.map(({ name }) => name).toSorted();
      return [{ key: target.names.key(environment, ''), variables: names, content: { kind: 'refused', reason, refusals } }];
    },
  };
}

function apiOf(
  program: 'consul' | 'nomad',
  { optionValues }: HashicorpTarget,
  env: MemberEnvironment,
  stored?: StoredSecrets,
): HttpApi {
  return new HttpApi({
    variables: variablesOf(program, optionValues['server']!),
    env,
    stored: storedServerOf(program, optionValues['server']!, stored),
    tokenHeader: program === 'consul' ? 'x-consul-token' : 'x-nomad-token',
    help: 'docs/mirrors/hashicorp.md',
    indexHeader: program === 'consul' ? 'x-consul-index' : 'x-nomad-index',
  });
}

function opened(program: string, target: HashicorpTarget, rules: StoreRules, store: Required<StoreCalls>): CloudProvider {
  return {
    limits: limitsOf(program, target),
    render: (environment, variables) => render(target, rules, environment, variables),
    read: (...args) => store.read(...args),
    apply: (...args) => store.apply(...args),
    imported: (...args) => store.imported(...args),
    countOwned: (...args) => store.countOwned(...args),
    ownedEnvironments: (...args) => store.ownedEnvironments(...args),
    objects: (...args) => store.objects(...args),
    wasCreated: (...args) => store.wasCreated(...args),
    close: () => store.close(),
  };
}
