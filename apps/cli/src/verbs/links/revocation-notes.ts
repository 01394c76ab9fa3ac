import type { Environment } from '@env-cli/client';
import { coversName } from '@env-cli/editing';

import { proposedCommand } from '../../errors/link-advice.ts';
import { formatLinkGrant, formatLinkScope } from '../../output/link-text.ts';
import { summarizeNames } from '../import/name-list.ts';

/** Describes the access that remains after the revocation of a link grant. The source is in its state before the write. */
export function notesOfRevocation({ namespace, name: source, variables, links }: Environment, scope: string): string[] {
  const grants = links?.grants ?? [];
  const revoked = grants.find((grant) => grant.scope === scope)?.variables;
  if (revoked === undefined) return [];
  const granted = variables.filter(({ name }) => includes(revoked, name));
  const notes = grants
    .filter((other) => other.scope !== scope && (coversName(other.scope, scope) || coversName(scope, other.scope)))
    .filter((other) => granted.some(({ name }) => includes(other.variables, name)))
    .map(
      (other) =>
        `Warning: ${coversName(scope, other.scope) ? other.scope : scope} can still use ${source} through the link grant for ${formatLinkGrant(other)}. ` +
        `To review the link grants, run ${proposedCommand(namespace, 'link', 'show', source)}.`,
    );
  const secrets = granted.filter(({ secret }) => secret).map(({ name }) => name);
  if (secrets.length > 0)
    notes.push(
      `Dependents keep the secrets that they already have. If the users of ${formatLinkScope(scope)} must lose access, replace ${summarizeNames(secrets)}.`,
    );
  return notes;
}

/** A link grant without names covers all variables. */
function includes(granted: readonly string[], name: string): boolean {
  return granted.length === 0 || granted.includes(name);
}
