import type { CloudProvider, PlainVariable, ProviderContext, RenderedKey, TargetLimits } from '@env-cli/outbox';
import { render, type StoreRules, type TargetDefinition } from '@env-cli/provider-common';

import { type DockerTarget, dockerTargetOf } from './docker-target.ts';
import { engineAddressOf, type MemberEnvironment } from './engine-address.ts';
import { EngineApi } from './engine-api.ts';
import { nameLengthMax, valueBytesMax } from './limits.ts';
import { ObjectStore } from './object-store.ts';
import { Rollouts } from './rollouts.ts';
import { Services } from './services.ts';
import { endsWithRevision } from './swarm-object.ts';
import { SwarmObjects } from './swarm-objects.ts';

const rules: StoreRules = {
  nameProblem: (name) => {
    if (endsWithRevision(name)) return `the name ${name} ends like a revision: rename it, or use another name template`;
    return name.length <= nameLengthMax && /^[a-z0-9][a-z0-9._-]*$/.test(name)
      ? null
      : `Docker does not accept the name ${name}: it must have at most ${nameLengthMax} letters, digits and ._- and start with a letter or digit`;
  },
  valueProblem: ({ length }) => {
    if (length === 0) return 'it is empty, and Docker accepts no empty values';
    return length > valueBytesMax ? `it has ${length} bytes, and Docker accepts ${valueBytesMax}` : null;
  },
  attributes: () => '',
};

/** Opens the target of a mirror. Throws `TargetError` (`refused`) if the definition or the environment of the member is not valid. */
export function openDockerTarget(
  definition: Pick<TargetDefinition, 'options' | 'layout'>,
  context: ProviderContext,
  env: MemberEnvironment,
): CloudProvider {
  const target = dockerTargetOf(definition);
  const api = new EngineApi(engineAddressOf(target.server, env), env);
  const objects = new SwarmObjects(target.kind, api, context.owner);
  const rollouts = new Rollouts(objects, new Services(target.kind, api), context.owner, target.rollout);
  const store = new ObjectStore(target, context, objects, rollouts, () => api.close());
  return {
    limits: limitsOf(target),
    render: (environment, variables) => renderObjects(target, environment, variables),
    read: (environment, keys, calls) => store.read(environment, keys, calls),
    apply: (...args) => store.apply(...args),
    wasCreated: (...args) => store.wasCreated(...args),
    imported: (...args) => store.imported(...args),
    countOwned: (...args) => store.countOwned(...args),
    ownedEnvironments: (...args) => store.ownedEnvironments(...args),
    objects: (...args) => store.objects(...args),
    close: () => store.close(),
  };
}

/** A Swarm replicates each write to its managers, and has no limit of its own. This rate leaves space for other clients. */
function limitsOf({ server }: DockerTarget): TargetLimits {
  return {
    callMsMax: 15_000,
    callsPerSecond: 50,
    callsBurst: 100,
    quota: `docker/${server}`,
    deliveriesMax: 16,
    perMember: false,
  };
}

/** Converts an environment to its objects. A config never contains a secret variable, because every client of the engine can read it. */
function renderObjects(target: DockerTarget, environment: string, variables: readonly PlainVariable[]): readonly RenderedKey[] {
  const rendered = render(target, rules, environment, variables);
  if (target.kind === 'secret') return rendered;
  const secrets = new Set(variables.filter(({ secret }) => secret).map(({ name }) => name));
  const reason =
    'it is a secret, and a config is not protected: use a mirror to Swarm secrets for this environment. Any earlier plain value stays exposed there';
  return rendered.map((key) => {
    const refusals = key.variables.filter((variable) => secrets.has(variable)).map((variable) => ({ variable, reason }));
    if (refusals.length === 0) return key;
    return { ...key, content: { kind: 'refused', reason: 'configs accept no secrets', refusals } };
  });
}
