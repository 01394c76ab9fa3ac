import type { Environment, Operation, SecretCandidates, SecretComparison, Variable } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import {
  type DeclaredVariable,
  declaresNothing,
  type EnvironmentManifest,
  providerLabelPrefix,
  refusedAt,
  setLabel,
} from './manifest.ts';
import { isDeclaredByOperator } from './owner-labels.ts';
import type { EnvironmentStep, PlanFlags, PlanItem } from './plan.ts';

type Change = Pick<PlanItem, 'key' | 'action' | 'note'>;

/** The values that only a member can compare or check. */
export function candidatesOf({ variables }: EnvironmentManifest, current: Environment | null): SecretCandidates {
  const secrets = new Set(current?.variables.filter(({ secret }) => secret).map(({ name }) => name));
  return Object.fromEntries(
    (variables ?? []).flatMap(({ name, update }) =>
      update !== null && ('sealed' in update || secrets.has(name)) ? [[name, update]] : [],
    ),
  );
}

/** The step that gives an environment the content of its manifest. Null if there is no difference. */
export function environmentStepOf(
  manifest: EnvironmentManifest,
  current: Environment | null,
  comparisons: readonly SecretComparison[],
  flags: PlanFlags,
): EnvironmentStep | null {
  const { name: environment, variables, providers } = manifest;
  const isInSet = flags.set !== undefined && current?.labels[setLabel] === flags.set;
  if (declaresNothing(manifest) && !isInSet) return null;
  if (variables === null && flags.set !== undefined && current !== null && !isInSet) {
    const problem = `a set can delete its environments, so ${environment} joins one only with spec.variables`;
    throw refusedAt(manifest.source, `${problem}. List the variables, or apply this object without --set`);
  }
  const stored = new Map(current?.variables.map((variable) => [variable.name, variable]));
  const compared = new Map(comparisons.map((comparison) => [comparison.name, comparison]));
  const written = (variables ?? []).flatMap((variable) => {
    const change = changeOf(variable, stored.get(variable.name), compared.get(variable.name));
    return change === null ? [] : [{ change, entry: [variable.name, variable.update!] as const }];
  });
  const wanted = new Map(providers.map((provider) => [providerLabelPrefix + provider, 'true']));
  if (flags.set !== undefined) wanted.set(setLabel, flags.set);
  const labels = [...wanted].filter(([key, value]) => current?.labels[key] !== value);
  const surplus = surplusOf(manifest, current, flags);

  const operations: Operation[] = current === null ? [{ kind: 'create', environment }] : [];
  if (surplus.variables.length > 0) operations.push({ kind: 'unset', environment, names: surplus.variables });
  if (written.length > 0)
    operations.push({ kind: 'set', environment, variables: Object.fromEntries(written.map(({ entry }) => entry)) });
  if (labels.length + surplus.labels.length > 0) {
    operations.push({ kind: 'label', environment, set: Object.fromEntries(labels), remove: surplus.labels });
  }
  if (operations.length === 0) return null;
  if (current !== null) refuseOtherOwner(manifest, current, flags);

  const changes: readonly Change[] = [
    ...(current === null ? [{ key: '', action: 'create', note: '' } as const] : []),
    ...written.map(({ change }) => change),
    ...surplus.variables.map((key): Change => ({ key, action: 'delete', note: '' })),
    ...labels.map(([key, note]): Change => ({
      key: `label ${key}`,
      action: current?.labels[key] === undefined ? 'create' : 'update',
      note,
    })),
    ...surplus.labels.map((key): Change => ({ key: `label ${key}`, action: 'delete', note: '' })),
  ];
  return {
    manifest,
    operations,
    items: changes.map(({ key, action, note }) => ({ kind: 'Environment', name: environment, key, action, note })),
    condition: { kind: 'at-revision', environment, revision: current?.modifyRevision ?? 0 },
  };
}

function changeOf(
  { name: key, source, update }: DeclaredVariable,
  stored?: Variable,
  comparison?: SecretComparison,
): Change | null {
  if (update === null) return null;
  if (comparison?.match === 'invalid') {
    throw refusedAt(source, `the sealed value of ${key} does not open: ${comparison.problem}. Seal it again with 'env-cli seal'`);
  }
  const secret = 'sealed' in update || (update.secret ?? stored?.secret ?? false);
  if (stored === undefined) return { key, action: 'create', note: secret ? 'secret' : '' };
  if (stored.secret !== secret) return { key, action: 'update', note: secret ? 'marked as secret' : 'no longer a secret' };
  if (comparison?.match === 'hidden') return { key, action: 'unknown', note: 'a comparison needs the right reveal' };
  const isEqual = secret ? comparison?.match === 'equal' : 'value' in update && update.value === stored.value;
  return isEqual ? null : { key, action: 'update', note: secret ? 'secret' : '' };
}

/** What `--prune` removes from an environment that stays. */
function surplusOf(
  { name, source, variables: declared, providers }: EnvironmentManifest,
  current: Environment | null,
  { prune = false, set }: PlanFlags,
): { readonly variables: readonly string[]; readonly labels: readonly string[] } {
  if (!prune || current === null) return { variables: [], labels: [] };
  const kept = new Set((declared ?? current.variables).map((variable) => variable.name));
  const variables = current.variables.map((variable) => variable.name).filter((variable) => !kept.has(variable));
  const labels = providersOf(current).flatMap((provider) =>
    providers.includes(provider) ? [] : [providerLabelPrefix + provider],
  );
  const [first] = [...variables, ...labels];
  if (first === undefined || current.labels[setLabel] === set) return { variables, labels };
  throw refusedAt(
    source,
    `${name} is not in the set ${set} yet, and has ${first}, which the file lacks. Add it, or apply once without --prune`,
  );
}

/** The `syncPolicy.providers` that the labels of an environment stand for. */
export function providersOf({ labels }: Environment): readonly string[] {
  return Object.keys(labels)
    .filter((key) => key.startsWith(providerLabelPrefix) && labels[key] === 'true')
    .map((key) => key.slice(providerLabelPrefix.length));
}

function refuseOtherOwner({ name, source }: EnvironmentManifest, current: Environment, { set }: PlanFlags): void {
  const next = `To move it, run 'env-cli edit ${shellWord(name)} --format yaml' and remove`;
  if (isDeclaredByOperator(current))
    throw refusedAt(source, `an object in Kubernetes declares ${name}. ${next} the labels kubernetes/…`);
  const owner = current.labels[setLabel];
  if (set === undefined || owner === undefined || owner === set) return;
  throw refusedAt(source, `${name} belongs to the set ${owner}. ${next} the label ${setLabel}`);
}
