import { type Cipher, openValue, originOf } from '@env-cli/encryption';
import { keyAfter, partsOf, type ReadTables, type Row, type TableName } from '@env-cli/keyspace';
import { BackupRefused } from '@env-cli/snapshot-file';

import { type StoredVariables, storedVariablesOf, tablesWithValues } from '../../member/backup/stored-variables.ts';

/** Numbers of encrypted values. The history counts each stored copy of a value. */
export interface OpenedValues {
  present: number;
  history: number;
  conflicts: number;
}

/** A row can have megabytes. */
const rowsPerRead = 16;
const placeNames = {
  present: 'the present value',
  history: 'a value in the history',
  conflicts: 'a value in a conflict',
} as const;

/** Decrypts every encrypted value of a state that was restored from `path`. Throws `BackupRefused`. */
export function openStoredSecrets(path: string, tables: ReadTables, ciphers: ReadonlyMap<number, Cipher>): OpenedValues {
  const opened = { present: 0, history: 0, conflicts: 0 };
  for (const { place, namespace, name, variables } of storedVariables(tables))
    for (const cursor of variables)
      for (const part of cursor === null ? [] : partsOf(cursor.variable())) {
        if (part.value.kind === 'plain') continue;
        const cipher = ciphers.get(part.value.keyId);
        if (cipher === undefined || openValue(cipher, originOf({ namespace, environment: name }, part), part.value) === null) {
          const what = `${placeNames[place]} of ${part.name} of ${name} in the namespace ${namespace} cannot be decrypted`;
          throw new BackupRefused('backup-damaged', path, what, 'Use another backup.');
        }
        opened[place]++;
      }
  return opened;
}

function* storedVariables(tables: ReadTables): Generator<StoredVariables> {
  for (const table of tablesWithValues)
    for (const row of rowsOf(tables, table)) {
      const stored = storedVariablesOf(table, row);
      if (stored !== null) yield stored;
    }
}

function* rowsOf(tables: ReadTables, table: TableName): Generator<Row> {
  let rows = tables.range(table, { limit: rowsPerRead });
  while (rows.length > 0) {
    yield* rows;
    rows = tables.range(table, { from: keyAfter(rows.at(-1)!.key), limit: rowsPerRead });
  }
}
