import type { LinkGrant, Links } from './content.ts';
import { fails, type Finding } from './finding.ts';
import { isBelowNamespace } from './marks.ts';

/** The links of an object. Without `parents`, the object leaves them to the cluster. */
export interface DeclaredLinks {
  readonly parents?: readonly string[];
  readonly linkGrants?: readonly LinkGrant[];
}

/** The links that an object has written. */
export interface LinkRecord {
  readonly parents?: readonly string[];
  readonly grantedScopes?: readonly string[];
}

export interface LinkChanges {
  /** Null if they stay. */
  readonly parents: readonly string[] | null;
  readonly give: readonly LinkGrant[];
  readonly revoke: readonly string[];
  /** Whether a dependent can lose a variable. */
  readonly narrows: boolean;
  /** The fields that differ and stay. */
  readonly drifted: readonly string[];
}

/** With `overwrite`, the object also wins against changes in the cluster. Grants for other scopes always stay. */
export function linkChanges(
  {
    declared,
    stored,
    record,
  }: { readonly declared: DeclaredLinks; readonly stored: Links | undefined; readonly record: LinkRecord | null },
  overwrite: boolean,
): LinkChanges {
  const { parents: current = [], grants = [] } = stored ?? {};
  const { linkGrants = [] } = declared;
  const wanted = declared.parents ?? (record?.parents?.join() === current.join() ? [] : current);
  const parents = wanted.join() === current.join() ? null : wanted;
  const granted = new Map(grants.map((grant) => [grant.scope, grant]));
  const give = linkGrants.filter((grant) => {
    const before = granted.get(grant.scope);
    return before === undefined || !covers(before, grant) || !covers(grant, before);
  });
  if (!overwrite) {
    const drifted = [...(parents === null ? [] : ['spec.parents']), ...(give.length === 0 ? [] : ['spec.linkGrants'])];
    return { parents: null, give: [], revoke: [], narrows: false, drifted };
  }
  const revoke = (record?.grantedScopes ?? []).filter(
    (scope) => granted.has(scope) && !linkGrants.some((grant) => grant.scope === scope),
  );
  const narrows = revoke.length > 0 || give.some((grant) => !covers(grant, granted.get(grant.scope) ?? grant));
  return { parents, give, revoke, narrows, drifted: [] };
}

/** Has no fields for an object without links, so its status stays as an earlier operator wrote it. */
export function linkRecordOf({ parents = [], linkGrants = [] }: DeclaredLinks): LinkRecord {
  return {
    ...(parents.length > 0 && { parents }),
    ...(linkGrants.length > 0 && { grantedScopes: linkGrants.map(({ scope }) => scope) }),
  };
}

/** While access control is not on, the operator writes with its own rights, so the cluster would accept any scope. */
export function foreignGrantOf({ linkGrants = [] }: DeclaredLinks, namespace: string): Finding | null {
  if (linkGrants.every(({ scope }) => isBelowNamespace(scope, namespace))) return null;
  return fails(
    'NameNotAllowed',
    `While access control is not on, each scope of spec.linkGrants must start with ${namespace}/. Change it, or switch access control on.`,
  );
}

function covers({ variables: wide }: LinkGrant, { variables: narrow }: LinkGrant): boolean {
  return wide.length === 0 || (narrow.length > 0 && narrow.every((name) => wide.includes(name)));
}
