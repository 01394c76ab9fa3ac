import { type DefinedEnvironment, ownVariablesOf, type PlannedOperation, updateOf, withReferences } from './definition.ts';

export interface Rename {
  readonly environment: string;
  readonly from: string;
  readonly to: string;
}

/** Why a rename would replace a variable, or show it to further environments. */
export type RenameObstacle =
  | { readonly kind: 'name-taken'; readonly environment: string }
  | { readonly kind: 'name-granted'; readonly environment: string; readonly scope: string };

/** The environment and its descendants among `environments`, each after one of its parents. */
export function familyOf<Environment extends DefinedEnvironment>(
  name: string,
  environments: readonly Environment[],
): Environment[] {
  const family = new Set(environments.filter((each) => each.name === name));
  // The loop also visits the environments that it adds.
  for (const parent of family) for (const each of environments) if (each.links?.parents.includes(parent.name)) family.add(each);
  return [...family];
}

export function renameObstacle({ from, to }: Rename, family: readonly DefinedEnvironment[]): RenameObstacle | null {
  for (const { name: environment, variables, links } of family) {
    if (variables.some(({ name }) => name === to)) return { kind: 'name-taken', environment };
    const grant = links?.grants.find((each) => each.variables.includes(to) && !each.variables.includes(from));
    if (grant !== undefined) return { kind: 'name-granted', environment, scope: grant.scope };
  }
  return null;
}

/**
 * Renames a variable with its overrides, its references and its link grants. `environments` has the environment and its dependents. Their
 * own variables that have the name or refer to it must be revealed.
 */
export function planRename(rename: Rename, environments: readonly DefinedEnvironment[]): PlannedOperation[] {
  const { from, to } = rename;
  const family = new Set(familyOf(rename.environment, environments).map(({ name }) => name));
  return environments.flatMap((each): PlannedOperation[] => {
    const { name: environment, links } = each;
    const renamed = (owner: string, name: string): string => (name === from && family.has(owner) ? to : name);
    const parents = environments.filter(({ name }) => links?.parents.includes(name));
    const own = ownVariablesOf(each);
    const updates = own.flatMap((before) => {
      const after = withReferences(before, (reference) => ({
        ...reference,
        variable: renamed(reference.environment || environment, reference.variable),
      }));
      const name = renamed(environment, before.name);
      return after === before && name === before.name ? [] : [[name, updateOf(after, parents)] as const];
    });
    const isDefiner = family.has(environment) && own.some(({ name }) => name === from);
    const give = (links?.grants ?? [])
      .filter(({ variables }) => family.has(environment) && variables.includes(from))
      .map(({ scope, variables }) => ({ scope, variables: [...new Set(variables.map((name) => renamed(environment, name)))] }));
    return [
      ...(updates.length === 0 ? [] : [{ kind: 'set', environment, variables: Object.fromEntries(updates) } as const]),
      ...(isDefiner ? [{ kind: 'unset', environment, names: [from] } as const] : []),
      ...(give.length === 0 ? [] : [{ kind: 'link-grants', environment, give } as const]),
    ];
  });
}
