import type { Grant, GrantKey } from '@env-cli/client';

import { isClusterRole } from './roles.ts';

/**
 * Returns the grants of a subject, the grants that it made, and the grants of others that depend on these: their author has lost the
 * grant that allowed them, and has no other one that does. Rights of groups do not count, because a grant does not name the groups of
 * its author.
 */
export function grantsMadeBy(subject: string, grants: readonly Grant[], now: Date): readonly Grant[] {
  const revoked = new Set(grants.filter((grant) => grant.subject === subject || isNamedBy(subject, grant.givenBy)));
  for (let before = -1; before < revoked.size;) {
    before = revoked.size;
    const lost = [...revoked].filter(canGive);
    const kept = grants.filter((grant) => canGive(grant) && !revoked.has(grant) && lasts(grant, now));
    for (const grant of grants) {
      const isBasis = (held: Grant): boolean => held !== grant && isNamedBy(held.subject, grant.givenBy) && allows(held, grant);
      if (!revoked.has(grant) && lost.some(isBasis) && !kept.some(isBasis)) revoked.add(grant);
    }
  }
  return [...revoked];
}

/** Whether a grant has not ended. */
export function lasts({ expireTime }: Grant, now: Date): boolean {
  return expireTime === null || expireTime > now;
}

/** Whether a subject includes a user. A pattern ends in `/*` or `:*`. */
function isNamedBy(subject: string, principal: string): boolean {
  return subject === principal || (/[/:]\*$/.test(subject) && principal.startsWith(subject.slice(0, -1)));
}

function canGive({ role }: GrantKey): boolean {
  return role === 'maintainer' || role === 'admin';
}

/** Whether the rights of a grant are sufficient to make another one. */
function allows(held: Grant, made: Grant): boolean {
  if (held.role === 'admin') return true;
  return (
    !isClusterRole(made.role) &&
    (held.namespace === '*' || held.namespace === made.namespace) &&
    covers(held.environments, made.environments) &&
    made.targets.every((target) => held.targets.some((own) => covers(own, target)))
  );
}

/** Whether a name or a prefix that ends in `/` includes another one. An empty prefix includes all. */
function covers(scope: string, other: string): boolean {
  return scope === other || ((scope === '' || scope.endsWith('/')) && other.startsWith(scope));
}
