import {
  type DefinedEnvironment,
  type DefinedVariable,
  ownVariablesOf,
  type PlannedOperation,
  updateOf,
  withReferences,
} from './definition.ts';

export interface Move {
  /** With revealed own variables. */
  readonly moved: DefinedEnvironment;
  readonly to: string;
  /** Their own templates that name the moved environment must be revealed. */
  readonly dependents: readonly DefinedEnvironment[];
  /** The parents of the moved environment, for their secret marks. */
  readonly parents: readonly DefinedEnvironment[];
  /** The sources whose link grant for the old name moves to the new one. */
  readonly grantors: readonly DefinedEnvironment[];
}

/** Creates the environment under its new name, redirects its links in both directions, and deletes the old one. */
export function planMove({ moved, to, dependents, parents, grantors }: Move): PlannedOperation[] {
  const { name: from, labels, description, links = { parents: [], grants: [] } } = moved;
  const redirect = (name: string): string => (name === from ? to : name);
  const redirected = (variable: DefinedVariable): DefinedVariable =>
    withReferences(variable, (reference) => ({ ...reference, environment: redirect(reference.environment) }));
  const variables = Object.fromEntries(ownVariablesOf(moved).map((each) => [each.name, updateOf(redirected(each), parents)]));
  const operations: PlannedOperation[] = [{ kind: 'create', environment: to, variables, labels, description }];
  if (links.parents.length > 0) operations.push({ kind: 'set-parents', environment: to, parents: links.parents });
  if (links.grants.length > 0) operations.push({ kind: 'link-grants', environment: to, give: links.grants });
  for (const dependent of dependents) {
    const { name: environment, links: own } = dependent;
    const changed = ownVariablesOf(dependent).filter((each) => redirected(each) !== each);
    const templates = Object.fromEntries(changed.map((each) => [each.name, updateOf(redirected(each))]));
    if (changed.length > 0) operations.push({ kind: 'set', environment, variables: templates });
    if (own?.parents.includes(from)) operations.push({ kind: 'set-parents', environment, parents: own.parents.map(redirect) });
  }
  for (const { name: environment, links: own } of grantors) {
    // A link grant replaces the one with the same scope.
    const lists = own!.grants.filter(({ scope }) => scope === from || scope === to).map((grant) => grant.variables);
    const granted = lists.some(({ length }) => length === 0) ? [] : [...new Set(lists.flat())];
    operations.push({ kind: 'link-grants', environment, give: [{ scope: to, variables: granted }], revoke: [from] });
  }
  return [...operations, { kind: 'delete', environment: from }];
}
