import type { Client, Environment } from '@env-cli/client';

import type { EnvironmentStep } from './plan.ts';

/** The same share as for mirrors. */
const brakePercentDefault = 50;

/**
 * The names in `surplus` that the caller cannot delete. Any editor can put an environment into a set, and that must not stop its owner.
 * Empty for a reviewer, who cannot delete the `declared` ones either, and must see all that a pipeline could delete.
 */
export async function foreignNamesOf(
  { access }: Client,
  { surplus, declared }: { readonly surplus: readonly string[]; readonly declared: Iterable<string> },
): Promise<ReadonlySet<string>> {
  const foreign = new Set<string>();
  for (const environment of surplus) {
    const { allowed, mode } = await access.canI('delete', { environment });
    if (mode !== 'on') break;
    if (!allowed) foreign.add(environment);
  }
  if (foreign.size === 0) return foreign;
  for (const environment of declared) if ((await access.canI('delete', { environment })).allowed) return foreign;
  return new Set();
}

export function deletionOf({ name, modifyRevision }: Environment): EnvironmentStep {
  return {
    manifest: null,
    items: [{ kind: 'Environment', name, key: '', action: 'delete', note: 'in the set, but in no file' }],
    operations: [{ kind: 'delete', environment: name }],
    condition: { kind: 'at-revision', environment: name, revision: modifyRevision },
  };
}

/**
 * Why the delete brake stops these steps, or null. `owned` counts the environments of the set, and the variables in those of them
 * that stay. One deletion passes unless the limit is 0.
 */
export function brakeOf(
  steps: readonly EnvironmentStep[],
  owned: { readonly environments: number; readonly variables: number },
  percentMax = brakePercentDefault,
): string | null {
  const operations = steps.flatMap((step) => step.operations);
  const deleted = {
    environments: operations.filter(({ kind }) => kind === 'delete').length,
    variables: operations.reduce((sum, operation) => sum + (operation.kind === 'unset' ? operation.names.length : 0), 0),
  };
  for (const what of ['environments', 'variables'] as const) {
    if (deleted[what] * 100 <= owned[what] * percentMax || (deleted[what] === 1 && percentMax > 0)) continue;
    return (
      `the delete brake stops this plan: it deletes ${deleted[what]} of ${owned[what]} ${what} of the set, and the limit is ${percentMax} %. ` +
      `If the files are complete, add --delete-brake ${Math.ceil((100 * deleted[what]) / owned[what])}`
    );
  }
  return null;
}
