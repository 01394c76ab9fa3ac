import type { ReadTables, Row, RowRange, TableName, Tables } from './tables.ts';
import type { TableHashes } from './table-hashes.ts';

/**
 * Writes to the hashed tables and updates their hashes. All writes to these tables must use it.
 *
 * The caller passes the previous value, which it has already read.
 */
export class HashedTables implements ReadTables {
  readonly #tables: Tables;
  readonly hashes: TableHashes;
  /** The number of rows written or removed. */
  rowsChanged = 0;

  constructor(tables: Tables, hashes: TableHashes) {
    this.#tables = tables;
    this.hashes = hashes;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    return this.#tables.get(table, key);
  }

  range(table: TableName, range: RowRange): Row[] {
    return this.#tables.range(table, range);
  }

  /** Writes a row. `before` is its current value, or undefined if it does not exist. */
  put(table: TableName, key: Uint8Array, value: Uint8Array, before: Uint8Array | undefined): void {
    if (before !== undefined) this.hashes.subtract(table, key, before);
    this.hashes.add(table, key, value);
    this.#tables.put(table, key, value);
    this.rowsChanged++;
  }

  /** Removes a row with the value `before`. */
  remove(table: TableName, key: Uint8Array, before: Uint8Array): void {
    this.hashes.subtract(table, key, before);
    this.#tables.remove(table, key);
    this.rowsChanged++;
  }
}
