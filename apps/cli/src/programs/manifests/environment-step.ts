import type { Environment, Operation, SecretComparison } from '@env-cli/client';
import { isDeclaredByOperator, setLabel } from '@env-cli/editing';
import { shellWord } from '@env-cli/support';

import {
  declaresNothing,
  type EnvironmentManifest,
  formatScope,
  providerLabelPrefix,
  refusedAt,
} from '../../manifest-format/manifest.ts';
import { linkStepOf } from './link-step.ts';
import type { Difference, EnvironmentStep, PlanFlags } from './plan.ts';
import { ownVariables, variableStepOf } from './variable-step.ts';

/** The step that gives an environment the content of its manifest. Null if there is no difference. */
export function environmentStepOf(
  manifest: EnvironmentManifest,
  current: Environment | null,
  { comparisons, temporary }: { readonly comparisons: readonly SecretComparison[]; readonly temporary: ReadonlySet<string> },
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
    const step = variableStepOf(variable, stored.get(variable.name), compared.get(variable.name), temporary.has(variable.name));
    return step === null ? [] : [{ change: step.change, entry: [variable.name, step.update] as const }];
  });
  const wanted = new Map(providers.map((provider) => [providerLabelPrefix + provider, 'true']));
  if (flags.set !== undefined) wanted.set(setLabel, flags.set);
  const labels = [...wanted].filter(([key, value]) => current?.labels[key] !== value);
  const surplus = surplusOf(manifest, current, flags);
  const links = linkStepOf(manifest, current, surplus.scopes);

  const operations: Operation[] = current === null ? [{ kind: 'create', environment }] : [];
  if (surplus.variables.length > 0) operations.push({ kind: 'unset', environment, names: surplus.variables });
  operations.push(...links.operations);
  if (written.length > 0)
    operations.push({ kind: 'set', environment, variables: Object.fromEntries(written.map(({ entry }) => entry)) });
  if (labels.length + surplus.labels.length > 0) {
    operations.push({ kind: 'label', environment, set: Object.fromEntries(labels), remove: surplus.labels });
  }
  if (operations.length === 0) return null;
  if (current !== null) refuseOtherOwner(manifest, current, flags);

  const changes: readonly Difference[] = [
    ...(current === null ? [{ key: '', action: 'create', note: '' } as const] : []),
    ...links.changes,
    ...written.map(({ change }) => change),
    ...surplus.variables.map((key): Difference => ({ key, action: 'delete', note: '' })),
    ...labels.map(([key, note]): Difference => ({
      key: `label ${key}`,
      action: current?.labels[key] === undefined ? 'create' : 'update',
      note,
    })),
    ...surplus.labels.map((key): Difference => ({ key: `label ${key}`, action: 'delete', note: '' })),
  ];
  return {
    manifest,
    operations,
    items: changes.map(({ key, action, note }) => ({ kind: 'Environment', name: environment, key, action, note })),
    condition: { kind: 'at-revision', environment, revision: current?.modifyRevision ?? 0 },
  };
}

/** What `--prune` removes from an environment that stays. */
function surplusOf(
  { name, source, variables: declared, providers, linkGrants }: EnvironmentManifest,
  current: Environment | null,
  { prune = false, set }: PlanFlags,
): { readonly variables: readonly string[]; readonly labels: readonly string[]; readonly scopes: readonly string[] } {
  if (!prune || current === null) return { variables: [], labels: [], scopes: [] };
  const kept = new Set((declared ?? current.variables).map((variable) => variable.name));
  const variables = ownVariables(current)
    .map((variable) => variable.name)
    .filter((variable) => !kept.has(variable));
  const labels = providersOf(current).flatMap((provider) =>
    providers.includes(provider) ? [] : [providerLabelPrefix + provider],
  );
  const granted = current.links?.grants.map(({ scope }) => scope) ?? [];
  const scopes = granted.filter((scope) => linkGrants?.every((grant) => grant.scope !== scope));
  const [first] = [...variables, ...labels, ...scopes.map((scope) => `a link grant for ${formatScope(scope)}`)];
  if (first === undefined || current.labels[setLabel] === set) return { variables, labels, scopes };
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
