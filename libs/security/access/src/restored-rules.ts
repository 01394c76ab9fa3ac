import { MemoryTables, type Row } from '@env-cli/keyspace';

import { type AccessRules, readAccessRules } from './access-rules.ts';
import { encodeGrant, type Grant, keyOfGrant } from './grant.ts';
import { emptyHead, encodeHead, headKey } from './head.ts';
import { everyNamespace } from './scope.ts';

/**
 * The rows of rules with a single administrator, sorted by key. A restore can replace all rules with them, because a backup does not
 * contain later revocations.
 */
export function rowsOfSingleAdmin(
  name: string,
  { version, timeMs }: { readonly version: number; readonly timeMs: number },
): readonly { readonly key: string; readonly value: Uint8Array }[] {
  const grant: Grant = {
    subject: name,
    role: 'admin',
    namespace: everyNamespace,
    names: '',
    untilMs: 0,
    targets: [],
    givenBy: 'restore',
    reason: '',
    givenAtMs: timeMs,
    version,
  };
  return [
    { key: keyOfGrant(grant), value: encodeGrant(grant) },
    { key: headKey, value: encodeHead({ ...emptyHead, mode: 'on', grants: 1, admins: 1 }) },
  ];
}

/** The rules in the rows of the table `access` of a backup. */
export function accessRulesOfRows(rows: readonly Row[]): AccessRules {
  const tables = new MemoryTables();
  for (const { key, value } of rows) tables.put('access', key, value);
  return readAccessRules(tables, 0);
}
