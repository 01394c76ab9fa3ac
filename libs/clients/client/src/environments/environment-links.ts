import type { Dependents as WireDependents, Links as WireLinks } from '@env-cli/wire';

/** Lets other environments of the namespace use variables of a source. */
export interface LinkGrant {
  /** The dependents: `payments/prod` for one, `payments/` for all below it, empty for all. */
  readonly scope: string;
  /** Absent or empty for all variables. Only then can the source be a parent. */
  readonly variables?: readonly string[];
}

export interface EnvironmentLinks {
  /** A later parent wins over an earlier one. */
  readonly parents: readonly string[];
  /** Sorted by scope. */
  readonly grants: readonly Required<LinkGrant>[];
  /** Present while the environment does not follow its sources, so that its values can be outdated. */
  readonly frozen?: true;
}

/** The definition of a value with references. */
export interface Template {
  /** Null if the value is masked. */
  readonly text: string | null;
  /** The mark of the template itself. The variable is also secret if one of its parts is. */
  readonly secret: boolean;
  /** The environments that its references name, sorted. */
  readonly sources: readonly string[];
}

/** The effect of a write on environments that it does not name. */
export interface Dependents {
  /** The number of dependents that changed in the revision of the write. */
  readonly changed: number;
  /** The number of dependents that this revision froze, or with `awaitResolved` all frozen ones that you can list. They keep their content. */
  readonly frozen: number;
  /** Whether the leader still has to resolve further dependents. */
  readonly pending: boolean;
}

export function linksOf({ parents, grants, frozen }: WireLinks): EnvironmentLinks {
  return { parents, grants: grants.map(({ scope, variables }) => ({ scope, variables })), ...(frozen && { frozen }) };
}

export function dependentsOf({ changed, frozen, pending }: WireDependents): Dependents {
  return { changed, frozen, pending };
}
