import { parseReason } from '@env-cli/editing';
import { type ChangeRequest, getEnvironment, isListed, type Person, type Protection } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';

import { isEnvironmentName } from '../../calls/requests/requested-names.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { type Demand, forOne } from '../../calls/rights/demand.ts';

/** The environments from which a copy, a promotion or a move can have taken the secrets of a request. */
function originsOf(tables: ReadTables, { namespace, reason, targets }: ChangeRequest): string[] {
  // The values of a copy pass through the client, which names their origin only in the reason.
  const { copiedFrom = '' } = parseReason(decodeUtf8(reason));
  const deleted = targets.filter(({ actions }) => actions.includes('delete'));
  const isNew = ({ environment: name, actions }: ChangeRequest['targets'][number]): boolean =>
    actions.includes('create') ||
    (actions.length > 0 && getEnvironment(tables, { namespace, name, revision: null }).kind !== 'found');
  const moved = deleted.length > 0 && targets.some(isNew) ? deleted : [];
  return [...[copiedFrom].filter(isEnvironmentName), ...moved.map(({ environment }) => environment)];
}

/** The origins of a request that the caller may not reveal. */
export function hiddenOriginsOf({ tables, rights }: Snapshot, request: ChangeRequest): string[] {
  return originsOf(tables, request).filter((name) => !rights.allows('reveal', { namespace: request.namespace, name }));
}

/**
 * What a listed approver needs to see copied secrets. Otherwise, an author could hide any secret from it with a false reason.
 * Only a new approval needs these rights, because a stored one can have been given without them.
 */
export function demandsOfOrigins(
  tables: ReadTables,
  request: ChangeRequest,
  protections: readonly Protection[],
  approver: Person,
): Demand[] {
  const canHaveSecrets = request.targets.some(({ needsReveal, variableCount }) => needsReveal && variableCount > 0);
  if (!canHaveSecrets || !protections.some(({ approvers }) => isListed(approvers, approver))) return [];
  return originsOf(tables, request).map((name) => ({
    ...forOne('reveal', request.namespace, name),
    neededFor: 'the approval of secrets that can come from there',
  }));
}
