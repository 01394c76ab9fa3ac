import type { ReadTables } from '@env-cli/keyspace';
import { type MirrorDefinition, readMirrors } from '@env-cli/mirroring';
import { optionOf, type TargetDefinition } from '@env-cli/provider-common';
import { VariableChoice } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';
import { targetAdapters } from '../targets/target-adapters.ts';

const field = 'mirror.variables';

export const wireVariableChoices = { secret: VariableChoice.SECRET, plain: VariableChoice.PLAIN } as const;

/** These stores exist for secrets, and references in other targets rely on finding them there. */
const secretStores: readonly string[] = ['aws-secrets-manager', 'azure-key-vault', 'gcp-secret-manager'];

/** Converts the choice of a request. Without one, a mirror keeps its own. */
export function variableChoiceOf(
  choice: VariableChoice,
  target: TargetDefinition,
  current: MirrorDefinition | null,
): Pick<MirrorDefinition, 'variables'> {
  const variables = choice === VariableChoice.UNSPECIFIED ? current?.variables : requestedOf(choice);
  if (current?.regions === 'follow-home' && (current.variables === 'plain') !== (variables === 'plain'))
    throw invalid(
      field,
      'cannot change to or from plain with follow-home, because another home would write or delete the secrets again: create another mirror',
    );
  if (variables === undefined) return {};
  const problem = problemOf(variables, target);
  if (problem !== null) throw invalid(field, problem);
  return { variables };
}

/** Why a choice is useless or unsafe for a target. Null if it is possible. */
function problemOf(variables: 'secret' | 'plain', target: TargetDefinition): string | null {
  const [{ provider, layout }, option] = [target, optionOf(target)];
  if (targetAdapters.hasWorkloads(target))
    return `must be all for ${provider}. To leave the secrets to another mirror, use --secrets-from`;
  if (provider === 'docker-swarm')
    return `must be all for ${provider}, because the rollback of a service would restore omitted variables`;
  if (variables === 'secret')
    return refusesSecrets(target) ? 'must be all or plain, because this target accepts no secrets' : null;
  if (secretStores.includes(provider)) return `must be all or secret for ${provider}, which is a store for secrets`;
  if (option('restart') === 'on' && option('on_failure') !== 'leave')
    return 'can be plain with --restart-workloads only with --on-failure leave, because a rollback could restore a secret';
  if (layout === 'blob' && option('unfit_values') === 'skip')
    return 'can be plain with the layout blob only with --unfit-values refuse, because a skipped object could keep a secret';
  return null;
}

/** Whether a store shows all its values, so that a mirror writes no secret to it. */
export function refusesSecrets(target: TargetDefinition): boolean {
  const [{ provider }, option] = [target, optionOf(target)];
  return (
    provider === 'gcp-runtime-config' ||
    option('object') === 'config-map' ||
    option('configs') === 'on' ||
    (provider === 'azure-app-configuration' && option('secrets') !== 'reference')
  );
}

function requestedOf(choice: VariableChoice): MirrorDefinition['variables'] {
  if (choice === VariableChoice.ALL) return undefined;
  if (choice === VariableChoice.SECRET) return 'secret';
  if (choice === VariableChoice.PLAIN) return 'plain';
  throw invalid(field, 'must be VARIABLE_CHOICE_ALL, VARIABLE_CHOICE_SECRET or VARIABLE_CHOICE_PLAIN');
}

/** Workloads cannot start without the secrets that they refer to. A mirror of other environments has none of them, and can be hidden from the caller. */
export function requireSecretsForWorkloads(tables: ReadTables, namespace: string, wanted: MirrorDefinition): void {
  const source = secretsFromOf(wanted);
  if (wanted.variables !== 'plain' && source === undefined) return;
  const definitions = readMirrors(tables, namespace)
    .flatMap(({ definition, deleting }) => (deleting ? [] : definition))
    .filter(({ prefix }) => prefix.startsWith(wanted.prefix) || wanted.prefix.startsWith(prefix));
  if (wanted.variables === 'plain' && definitions.some((other) => secretsFromOf(other) === wanted.name))
    throw invalid(
      field,
      `cannot be plain while a mirror to workloads has --secrets-from ${wanted.name}: change that mirror first`,
    );
  if (definitions.some(({ name, variables }) => name === source && variables === 'plain'))
    throw invalid(
      'mirror.target',
      `cannot take its secrets from ${source}, which delivers only plain variables: name another mirror`,
    );
}

function secretsFromOf({ options }: MirrorDefinition): string | undefined {
  return options.find(({ key }) => key === 'secrets_from')?.value;
}
