import type { CachedTable, NetChange, VariableChange } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import { requestKeys } from '../change-requests/request-keys.ts';
import type { WriteBody } from '../commands/command.ts';
import { isInherited } from '../links/definition.ts';
import { revertsOf, storeReverts } from './revert-rows.ts';

/** Removes the reverts of the variables that lose their temporary value or its expiry. A revert thus never replaces a later value. */
export function cancelReverts(table: CachedTable, changed: readonly NetChange[], write?: WriteBody): void {
  if (table.get(requestKeys.revertCount) === undefined) return;
  for (const { kind, namespace, name: environment, after } of changed) {
    const reverts = revertsOf(table, { namespace, environment });
    if (reverts.length === 0) continue;
    const ended = new Set<string>();
    const carried = carriedBy(write, environment);
    if (kind === 'updated')
      for (const change of after.variables.changes()) if (!keepsValue(change, environment, carried)) ended.add(change.name);
    const kept = kind === 'updated' ? reverts.filter(({ variable }) => !ended.has(variable)) : [];
    if (kept.length < reverts.length) storeReverts(table, { namespace, environment }, kept);
  }
}

/** The variables of which a write changes only properties. Their values stay, even if they are now stored in another form. */
function carriedBy(write: WriteBody | undefined, environment: string): ReadonlySet<string> {
  const operations = write?.operations.filter((each) => each.environment === environment) ?? [];
  if (operations.some(({ kind }) => kind === 'restore')) return new Set();
  const inputs = operations.flatMap((each) => ('variables' in each && each.kind !== 'unset' ? each.variables : []));
  const carried = new Set(inputs.map(({ name }) => name));
  for (const { name, facts } of inputs) if (!facts?.isKept) carried.delete(name);
  return carried;
}

/** Apply cannot compare a sealed value with a plain one. They count as different, unless the write has carried the value. */
function keepsValue({ name, before, after }: VariableChange, environment: string, carried: ReadonlySet<string>): boolean {
  if (before === null || after === null || isInherited(after, environment)) return false;
  const [one, other] = [before.details, after.details];
  return (
    one?.expireMs === other?.expireMs &&
    JSON.stringify(one?.template?.references) === JSON.stringify(other?.template?.references) &&
    (carried.has(name) ||
      (before.isHashed === after.isHashed && equalBytes(before.hash ?? before.valueBytes, after.hash ?? after.valueBytes)))
  );
}
