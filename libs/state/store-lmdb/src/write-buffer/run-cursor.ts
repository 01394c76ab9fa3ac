import type { StoredTables } from '../stored-tables.ts';
import { compareRanges, isMarker, keyEndOf, rowHeadBytes, rowStartsOf } from './block.ts';
import { blockOf, readPage, type RunIndex } from './run-index.ts';

/** The step from one row to the next: 1 for ascending keys, −1 for descending ones. */
export type Direction = 1 | -1;

const none = new Uint8Array(0);

/** Iterates over the rows of a run without creating objects. The fields are those of the current row. */
export class RunCursor {
  /** False after the last row. */
  hasRow = false;
  block: Uint8Array = none;
  start = 0;
  keyEnd = 0;
  end = 0;
  readonly #tables: StoredTables;
  readonly #index: RunIndex;
  readonly #direction: Direction;
  #blockNumber = 0;
  #starts: readonly number[] = [];
  #row = 0;

  /** Begins at the lowest key that is not below `bound`, or in descending order at the highest key below it. Null is no bound. */
  constructor(tables: StoredTables, index: RunIndex, bound: Uint8Array | null, direction: Direction) {
    this.#tables = tables;
    this.#index = index;
    this.#direction = direction;
    const blockCount = index.lastKeyEnds.length;
    const block = bound === null ? (direction === 1 ? 0 : blockCount) : blockOf(index, bound);
    if (bound === null || block === blockCount) {
      this.#enter(direction === 1 ? block : block - 1);
      return;
    }
    this.#load(block);
    this.#seek(bound);
    if (direction === -1) this.next();
  }

  /** Higher for newer runs. */
  get runId(): number {
    return this.#index.id;
  }

  /** A view that is never overwritten. */
  get key(): Uint8Array {
    return this.block.subarray(this.start + rowHeadBytes, this.keyEnd);
  }

  /** A view that is never overwritten; null for a marker. */
  get value(): Uint8Array | null {
    return isMarker(this.block, this.start) ? null : this.block.subarray(this.keyEnd, this.end);
  }

  next(): void {
    const row = this.#row + this.#direction;
    if (row >= 0 && row < this.#starts.length - 1) this.#moveTo(row);
    else this.#enter(this.#blockNumber + this.#direction);
  }

  /** Compares the key of the row with the bytes from `start` to `end`: negative, 0 or positive. */
  compareKey(bytes: Uint8Array, start: number, end: number): number {
    return compareRanges(this.block, this.start + rowHeadBytes, this.keyEnd, bytes, start, end);
  }

  /** Moves to the first row of a block in the direction of the cursor. */
  #enter(blockNumber: number): void {
    this.hasRow = false;
    if (blockNumber < 0 || blockNumber >= this.#index.lastKeyEnds.length) return;
    this.#load(blockNumber);
    this.#moveTo(this.#direction === 1 ? 0 : this.#starts.length - 2);
  }

  #load(blockNumber: number): void {
    this.#blockNumber = blockNumber;
    this.block = readPage(this.#tables, this.#index.id, blockNumber);
    this.#starts = rowStartsOf(this.block);
    this.hasRow = true;
  }

  /** Moves to the lowest key of the block that is not below `key`. The last one is not. */
  #seek(key: Uint8Array): void {
    let low = 0;
    for (let high = this.#starts.length - 2; low < high;) {
      const middle = (low + high) >>> 1;
      this.#moveTo(middle);
      if (this.compareKey(key, 0, key.length) < 0) low = middle + 1;
      else high = middle;
    }
    this.#moveTo(low);
  }

  #moveTo(row: number): void {
    this.#row = row;
    this.start = this.#starts[row]!;
    this.end = this.#starts[row + 1]!;
    this.keyEnd = keyEndOf(this.block, this.start);
  }
}
