import type { RangeOptions, Transaction } from 'lmdb';
import type { Row, RowRange } from '@env-cli/keyspace';
import { valueBytesMax } from '@env-cli/snapshot-file';
import { assert } from '@env-cli/support';

import type { TableHandle } from './lmdb-environment.ts';
import { copied, plain } from './row-codecs.ts';
import { checkKey, type StoredTableName, type StoredTables, type WritableTables } from './stored-tables.ts';

type Handles = Record<StoredTableName, TableHandle>;

/** Reads the tables in the current transaction: the write transaction, or the read transaction of this opening. */
export class CurrentTables implements StoredTables {
  protected readonly handles: Handles;
  /** True during the call that provides these tables. Later calls would use another transaction. */
  live = false;

  constructor(handles: Handles) {
    this.handles = handles;
  }

  get(table: StoredTableName, key: Uint8Array): Uint8Array | undefined {
    this.assertLive();
    checkKey(key);
    const read = this.handles[table].getBinaryFast(key);
    return read === undefined ? undefined : copied(read);
  }

  range(table: StoredTableName, range: RowRange): Row[] {
    this.assertLive();
    return rowsOf(this.handles[table], range, null);
  }

  assertLive(): void {
    assert(this.live, 'tables are used only during the call that provides them');
  }
}

const appending = { append: true } as const;

/** The write transaction. */
export class WriteTables extends CurrentTables implements WritableTables {
  /** The number of rows written in all transactions. */
  rowsWritten = 0;
  /** The size of their values. */
  bytesWritten = 0;

  put(table: StoredTableName, key: Uint8Array, value: Uint8Array): void {
    this.assertLive();
    checkKey(key);
    assert(value.length <= valueBytesMax, 'a value has less than 16 MiB');
    this.rowsWritten++;
    this.bytesWritten += value.length;
    // An ordinary put at the end of a table leaves space for one row in each page. lmdb-js returns false if the key is not above the last one.
    const ascends = table === 'changes' || table === 'buffer';
    const isAppended = ascends && (this.handles[table].putSync(key, value, appending) as unknown) === true;
    if (!isAppended) this.handles[table].putSync(key, value);
  }

  /** Appends a row after all others of its table, which fills the pages completely. */
  append(table: StoredTableName, key: Uint8Array, value: Uint8Array): void {
    this.assertLive();
    checkKey(key);
    assert(value.length <= valueBytesMax, 'a value has less than 16 MiB');
    // lmdb-js returns false if the key is not above the last one. Its types do not include this result.
    const appended: unknown = this.handles[table].putSync(key, value, appending);
    assert(appended === true, 'rows are appended in key order');
  }

  remove(table: StoredTableName, key: Uint8Array): void {
    this.assertLive();
    checkKey(key);
    this.rowsWritten++;
    this.handles[table].removeSync(key);
  }

  leafBytes(table: StoredTableName): number {
    this.assertLive();
    const stats = this.handles[table].getStats() as { readonly treeLeafPageCount: number; readonly pageSize: number };
    return stats.treeLeafPageCount * stats.pageSize;
  }
}

/** Reads the tables in a read transaction that outlives a single call. */
export class PinnedTables implements StoredTables {
  readonly #handles: Handles;
  /** Throws if the transaction has ended. */
  readonly #transaction: () => Transaction;

  constructor(handles: Handles, transaction: () => Transaction) {
    this.#handles = handles;
    this.#transaction = transaction;
  }

  get(table: StoredTableName, key: Uint8Array): Uint8Array | undefined {
    checkKey(key);
    const value = this.#handles[table].get(key, { transaction: this.#transaction() });
    return value === undefined ? undefined : plain(value);
  }

  range(table: StoredTableName, range: RowRange): Row[] {
    return rowsOf(this.#handles[table], range, this.#transaction());
  }
}

function rowsOf(handle: TableHandle, range: RowRange, transaction: Transaction | null): Row[] {
  const { from, to, reverse = false, limit } = range;
  assert(Number.isSafeInteger(limit) && limit >= 0, 'a range has a limit');
  // An empty bound would be below every key.
  const start = from?.length === 0 ? undefined : from;
  if (limit === 0 || to?.length === 0) return [];
  const options: RangeOptions = {};
  if (transaction !== null) options.transaction = transaction;
  if (reverse) {
    options.reverse = true;
    if (to !== undefined) {
      options.start = to;
      options.exclusiveStart = true;
    }
    options.end = start ?? lowestKey;
    options.inclusiveEnd = true;
  } else {
    options.start = start ?? lowestKey;
    if (to !== undefined) options.end = to;
  }
  const rows: Row[] = [];
  // Count here instead of using the option `limit`, which reads and copies one extra row.
  if (range.keysOnly === true) {
    for (const key of handle.getKeys(options)) if (rows.push({ key: plain(key), value: noValue }) === limit) break;
    return rows;
  }
  for (const { key, value } of handle.getRange(options)) {
    rows.push({ key: plain(key), value: plain(value) });
    if (rows.length === limit) break;
  }
  return rows;
}

const lowestKey = Uint8Array.of(0);
const noValue = new Uint8Array();
