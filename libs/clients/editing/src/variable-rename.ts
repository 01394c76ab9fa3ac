import {
  coversName,
  type DefinedEnvironment,
  ownVariablesOf,
  type PlannedOperation,
  updateOf,
  withReferences,
} from './definition.ts';

export interface Rename {
  /** The environments in which the variable is renamed. Their descendants follow. */
  readonly roots: readonly string[];
  readonly from: string;
  readonly to: string;
}

/** Why a rename would replace a variable, change a value, or show it to further environments. */
export type RenameObstacle = { readonly environment: string } & (
  | { readonly kind: 'unreadable' }
  | { readonly kind: 'name-taken' }
  | { readonly kind: 'other-parent'; readonly parent: string }
  | { readonly kind: 'name-granted'; readonly scope: string }
);

interface VariableUse {
  readonly environment: string;
  readonly variables: readonly string[];
}

/** The reads that a rename needs. It keeps each environment that it has read, and throws if one write cannot change all of them. */
export interface RenameReader<Environment, Use> {
  read(name: string): Promise<Environment>;
  /** Null without the right. */
  readIfAllowed(name: string): Promise<Environment | null>;
  /** The source and its dependents, or those with one of its variables. */
  uses(source: string, variable?: string): Promise<readonly Use[]>;
  /** Reveals the own secrets among these variables in the kept environment. */
  reveal(name: string, variables: readonly string[]): Promise<void>;
}

/**
 * Reads all that {@link planRename} needs, and reveals nothing if it finds an obstacle. `definersOf` returns the origin of the variable in an
 * environment, and then the ancestors that it overrides.
 */
export async function readRename<Environment extends DefinedEnvironment, Use extends VariableUse>(
  rename: Rename,
  reader: RenameReader<Environment, Use>,
  definersOf: (environment: string) => Promise<readonly string[]>,
): Promise<RenameObstacle | { readonly kind: 'read'; readonly uses: readonly Use[] }> {
  const { roots, from } = rename;
  const read = new Set<Environment>();
  for (const name of roots) {
    const root = await reader.read(name);
    read.add(root);
    // An unknown child could override the variable, and would then get the value of its parent under the new name.
    const whole = root.links?.grants.filter(({ variables }) => variables.length === 0) ?? [];
    for (const { environment } of whole.length === 0 ? [] : await reader.uses(name)) {
      if (environment === name || !whole.some(({ scope }) => coversName(scope, environment))) continue;
      const dependent = await reader.readIfAllowed(environment);
      if (dependent === null) return { kind: 'unreadable', environment };
      read.add(dependent);
    }
  }
  const family = familyOf(roots, [...read]);
  const isOutside = (name: string): boolean => !family.some((each) => each.name === name);
  for (const { name: environment } of family.filter((each) => each.links?.parents.some(isOutside))) {
    const parent = (await definersOf(environment)).findLast(isOutside);
    if (parent !== undefined) return { kind: 'other-parent', environment, parent };
  }
  const obstacle = obstacleOfName(rename, family);
  if (obstacle !== null) return obstacle;
  const uses: Use[] = [];
  // A reference to a child that overrides the variable does not read the parent.
  for (const each of family)
    if (ownVariablesOf(each).some(({ name }) => name === from)) uses.push(...(await reader.uses(each.name, from)));
  for (const use of uses) if (use.variables.length > 0) await reader.reveal(use.environment, use.variables);
  return { kind: 'read', uses };
}

/** The roots and their descendants among `environments`, each descendant after one of its parents. */
export function familyOf<Environment extends DefinedEnvironment>(
  roots: readonly string[],
  environments: readonly Environment[],
): Environment[] {
  const family = new Set(environments.filter(({ name }) => roots.includes(name)));
  // The loop also visits the environments that it adds.
  for (const parent of family) for (const each of environments) if (each.links?.parents.includes(parent.name)) family.add(each);
  return [...family];
}

function obstacleOfName({ from, to }: Rename, family: readonly DefinedEnvironment[]): RenameObstacle | null {
  for (const { name: environment, variables, links } of family) {
    if (variables.some(({ name }) => name === to)) return { kind: 'name-taken', environment };
    const grant = links?.grants.find((each) => each.variables.includes(to) && !each.variables.includes(from));
    if (grant !== undefined) return { kind: 'name-granted', environment, scope: grant.scope };
  }
  return null;
}

/**
 * Renames a variable with its overrides, its references and its link grants. `environments` has the roots and their dependents. Their
 * own variables that have the name or refer to it must be revealed.
 */
export function planRename(rename: Rename, environments: readonly DefinedEnvironment[]): PlannedOperation[] {
  const { from, to } = rename;
  const family = new Set(familyOf(rename.roots, environments).map(({ name }) => name));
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
