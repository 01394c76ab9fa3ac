import { type Row, type RowRange, tableNames } from '@env-cli/keyspace';
import { keyBytesMax } from '@env-cli/snapshot-file';
import { assert } from '@env-cli/support';

/** The tables in LMDB's file. `buffer` contains rows that are newer than those in `environments`, and differs between members. */
export const storedTableNames = [...tableNames, 'buffer'] as const;

export type StoredTableName = (typeof storedTableNames)[number];

/** Like `ReadTables`, but `environments` lacks the rows of the write buffer. */
export interface StoredTables {
  get(table: StoredTableName, key: Uint8Array): Uint8Array | undefined;
  range(table: StoredTableName, range: RowRange): Row[];
}

/** The stored tables in the write transaction. */
export interface WritableTables extends StoredTables {
  put(table: StoredTableName, key: Uint8Array, value: Uint8Array): void;
  remove(table: StoredTableName, key: Uint8Array): void;
  /** The size of the pages that contain the keys and small values of a table. */
  leafBytes(table: StoredTableName): number;
  /** Throws if the transaction has ended. */
  assertLive(): void;
}

export function checkKey(key: Uint8Array): void {
  assert(key.length > 0 && key.length <= keyBytesMax, 'a key has 1 to 1,024 bytes');
}
