import { compareBytes } from '@env-cli/support';

import { keyAfter } from './row-keys.ts';
import { readHashes } from './meta.ts';
import { hashedTableNames, TableHashes } from './table-hashes.ts';
import type { ReadTables, Row, RowRange, TableName, Tables } from './tables.ts';

/** The progress of a {@link HashScrub}. */
export type ScrubStep =
  | { readonly kind: 'more' }
  /** The tables whose rows do not match the recorded hashes; empty if the state is intact. */
  | { readonly kind: 'done'; readonly broken: readonly TableName[] };

/**
 * Detects corruption on disk: computes the hashes of all tables from their rows, in small steps, and compares them with the
 * hashes that were recorded with each write.
 *
 * The scrub holds no read transaction between steps, because LMDB could not reuse pages for its whole duration. Instead it is
 * notified of every row that changes in the meantime. If the row was already read, the scrub updates its sums.
 */
export class HashScrub {
  readonly #hashes = new TableHashes();
  #table = 0;
  /** The next key to read in the current table. */
  #from: Uint8Array | undefined;
  rows = 0;

  /** Reads up to `rowsMax` further rows of the newest state. Do not call it again after the result `done`. */
  step(tables: ReadTables, rowsMax: number): ScrubStep {
    const name = hashedTableNames[this.#table];
    if (name === undefined) return { kind: 'done', broken: this.#broken(tables) };
    const found: Row[] = tables.range(name, { ...(this.#from && { from: this.#from }), limit: rowsMax });
    for (const row of found) this.#hashes.add(name, row.key, row.value);
    this.rows += found.length;
    if (found.length < rowsMax) {
      this.#table++;
      this.#from = undefined;
    } else {
      this.#from = keyAfter(found.at(-1)!.key);
    }
    return { kind: 'more' };
  }

  /** True if a row with this key was already read, so that {@link changed} must be called for its changes. */
  hasPassed(table: TableName, key: Uint8Array): boolean {
    const place = (hashedTableNames as readonly TableName[]).indexOf(table);
    if (place !== this.#table) return place >= 0 && place < this.#table;
    return this.#from !== undefined && compareBytes(key, this.#from) < 0;
  }

  /** Updates the sums for a row that was already read. Undefined means that the row did not exist, or was deleted. */
  changed(table: TableName, key: Uint8Array, before: Uint8Array | undefined, value: Uint8Array | undefined): void {
    if (before !== undefined) this.#hashes.subtract(table, key, before);
    if (value !== undefined) this.#hashes.add(table, key, value);
  }

  #broken(tables: ReadTables): TableName[] {
    return this.#hashes.differences(readHashes(tables));
  }
}

/** The tables of a transaction during a scrub. Notifies the scrub of changes to rows that it has already read. */
export class ScrubbedTables implements Tables {
  readonly #tables: Tables;
  readonly #scrub: HashScrub;

  constructor(tables: Tables, scrub: HashScrub) {
    this.#tables = tables;
    this.#scrub = scrub;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    return this.#tables.get(table, key);
  }

  range(table: TableName, range: RowRange): Row[] {
    return this.#tables.range(table, range);
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    if (this.#scrub.hasPassed(table, key)) this.#scrub.changed(table, key, this.#tables.get(table, key), value);
    this.#tables.put(table, key, value);
  }

  remove(table: TableName, key: Uint8Array): void {
    if (this.#scrub.hasPassed(table, key)) this.#scrub.changed(table, key, this.#tables.get(table, key), undefined);
    this.#tables.remove(table, key);
  }
}
