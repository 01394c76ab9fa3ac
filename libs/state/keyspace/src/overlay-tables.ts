import { compareBytes } from '@env-cli/support';

import { MemoryTables } from './memory-tables.ts';
import type { ReadTables, Row, RowRange, TableName, Tables } from './tables.ts';

const present = new Uint8Array(0);

/** Tables that keep their writes in memory, and read all other rows from a state that they never change. */
export class OverlayTables implements Tables {
  readonly #base: ReadTables;
  readonly #written = new MemoryTables();
  /** The keys that were written or removed. */
  readonly #hidden = new MemoryTables();

  constructor(base: ReadTables) {
    this.#base = base;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    return (this.#hidden.get(table, key) === undefined ? this.#base : this.#written).get(table, key);
  }

  range(table: TableName, range: RowRange): Row[] {
    const hiddenCount = this.#hidden.range(table, { ...range, limit: this.#hidden.size(table) }).length;
    const kept = this.#base
      .range(table, { ...range, limit: range.limit + hiddenCount })
      .filter(({ key }) => this.#hidden.get(table, key) === undefined);
    const order = range.reverse === true ? -1 : 1;
    return [...kept, ...this.#written.range(table, range)]
      .toSorted((a, b) => order * compareBytes(a.key, b.key))
      .slice(0, range.limit);
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    this.#written.put(table, key, value);
    this.#hidden.put(table, key, present);
  }

  remove(table: TableName, key: Uint8Array): void {
    this.#written.remove(table, key);
    this.#hidden.put(table, key, present);
  }
}
