import type { Change } from '../environments/change.ts';
import type { Environment, Variable } from '../environments/environment.ts';

/** The initial state of a new environment. */
const emptyEnvironment: Pick<Environment, 'variables' | 'description'> = { variables: [], description: '' };

/**
 * Returns the environment after a change. Returns null if the change does not continue this state, or if the environment no
 * longer matches the watch. The environment must then be read again.
 */
export function applyChange(before: Environment | null, change: Change): Environment | null {
  const continues = change.kind === 'updated' && before !== null && change.version === before.version + 1;
  if (!continues && change.kind !== 'created') return null;
  const base = continues ? before : emptyEnvironment;
  return {
    namespace: change.namespace,
    name: change.environment,
    variables: mergeVariables(base.variables, change),
    labels: change.labelsAfter,
    description: change.description ?? base.description,
    createRevision: continues ? before.createRevision : change.revision,
    modifyRevision: change.revision,
    version: change.version,
    ...(change.linksAfter && { links: change.linksAfter }),
  };
}

function mergeVariables(before: readonly Variable[], { variables }: Change): readonly Variable[] {
  const byName = new Map(before.map((variable) => [variable.name, variable]));
  for (const { name, after } of variables) {
    if (after === null) byName.delete(name);
    else byName.set(name, after);
  }
  return [...byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** Names of the variables with different values, sorted. */
export function changedNames(before: Environment | null, after: Environment): string[] {
  const values = new Map(before?.variables.map(({ name, value, valueHash }) => [name, value ?? valueHash]));
  const names = after.variables.filter((variable) => {
    const differs = values.get(variable.name) !== (variable.value ?? variable.valueHash);
    values.delete(variable.name);
    return differs;
  });
  return [...names.map(({ name }) => name), ...values.keys()].toSorted();
}
