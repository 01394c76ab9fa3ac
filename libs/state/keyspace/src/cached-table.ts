import { bytesOfBinaryString } from './binary-string.ts';
import type { HashedTables } from './hashed-tables.ts';
import type { StateProgress } from './state-progress.ts';
import { sizeOfRow } from './state-size.ts';
import type { TableName } from './tables.ts';

interface CachedRow {
  readonly key: Uint8Array;
  /** The value in the table. */
  stored: Uint8Array | undefined;
  /** The new value. */
  value: Uint8Array | undefined;
}

/**
 * Caches the rows of a table during a transaction: each is read once, and written at the end of the transaction.
 *
 * A row that several commands of a batch change is therefore written once. Results must not depend on unwritten rows, because
 * other members may group entries into other transactions. Flush the cache before reading a *range* of the table.
 */
export class CachedTable {
  readonly #tables: HashedTables;
  readonly #name: TableName;
  readonly #progress: Pick<StateProgress, 'stateBytes'>;
  readonly #rows = new Map<string, CachedRow>();
  readonly #dirty = new Set<string>();

  /** Updates only `progress.stateBytes`. */
  constructor(tables: HashedTables, name: TableName, progress: Pick<StateProgress, 'stateBytes'>) {
    this.#tables = tables;
    this.#name = name;
    this.#progress = progress;
  }

  /** The value of a key (a binary string), or undefined. Must not be modified. */
  get(key: string): Uint8Array | undefined {
    return this.#row(key).value;
  }

  put(key: string, value: Uint8Array): void {
    this.#set(key, value);
  }

  remove(key: string): void {
    this.#set(key, undefined);
  }

  /** Writes the changed rows in key order, because adjacent rows share pages of the store. */
  flush(): void {
    if (this.#dirty.size === 0) return;
    for (const key of [...this.#dirty].toSorted()) {
      const row = this.#rows.get(key)!;
      if (row.value !== undefined) this.#tables.put(this.#name, row.key, row.value, row.stored);
      else if (row.stored !== undefined) this.#tables.remove(this.#name, row.key, row.stored);
      row.stored = row.value;
    }
    this.#dirty.clear();
  }

  #set(key: string, value: Uint8Array | undefined): void {
    const row = this.#row(key);
    this.#progress.stateBytes += this.#sizeOf(row.key, value) - this.#sizeOf(row.key, row.value);
    row.value = value;
    this.#dirty.add(key);
  }

  #sizeOf(key: Uint8Array, value: Uint8Array | undefined): number {
    return value === undefined ? 0 : sizeOfRow(this.#name, key, value);
  }

  #row(key: string): CachedRow {
    let row = this.#rows.get(key);
    if (row === undefined) {
      const bytes = bytesOfBinaryString(key);
      const stored = this.#tables.get(this.#name, bytes);
      row = { key: bytes, stored, value: stored };
      this.#rows.set(key, row);
    }
    return row;
  }
}
