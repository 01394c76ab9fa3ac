import type { CachedTable, NetChange, VariableChange } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import { requestKeys } from '../change-requests/request-keys.ts';
import { isInherited } from '../links/definition.ts';
import { revertsOf, storeReverts } from './revert-rows.ts';

/** Removes the reverts of the variables that lose their temporary value or its expiry. A revert thus never replaces a later value. */
export function cancelReverts(table: CachedTable, changed: readonly NetChange[]): void {
  if (table.get(requestKeys.revertCount) === undefined) return;
  for (const { kind, namespace, name: environment, after } of changed) {
    const reverts = revertsOf(table, { namespace, environment });
    if (reverts.length === 0) continue;
    const ended = new Set<string>();
    if (kind === 'updated')
      for (const change of after.variables.changes()) if (!keepsValue(change, environment)) ended.add(change.name);
    const kept = kind === 'updated' ? reverts.filter(({ variable }) => !ended.has(variable)) : [];
    if (kept.length < reverts.length) storeReverts(table, { namespace, environment }, kept);
  }
}

/** Apply cannot compare a sealed value with a plain one. They count as different. */
function keepsValue({ before, after }: VariableChange, environment: string): boolean {
  if (before === null || after === null || isInherited(after, environment)) return false;
  const [one, other] = [before.details, after.details];
  return (
    one?.expireMs === other?.expireMs &&
    JSON.stringify(one?.template?.references) === JSON.stringify(other?.template?.references) &&
    before.isHashed === after.isHashed &&
    equalBytes(before.hash ?? before.valueBytes, after.hash ?? after.valueBytes)
  );
}
