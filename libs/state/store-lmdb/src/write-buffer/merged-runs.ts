import type { StoredTables } from '../stored-tables.ts';
import { rowHeadBytes } from './block.ts';
import { type Direction, RunCursor } from './run-cursor.ts';
import type { RunIndex } from './run-index.ts';

/** Iterates over the keys of several runs in order, with the newest row of each key. */
export class MergedRuns {
  /** The size of all rows before the current one, including outdated ones. */
  passedBytes = 0;
  readonly #direction: Direction;
  /** The cursors that have rows left. The last one is at the current row. */
  readonly #cursors: RunCursor[] = [];

  /** `bound` and `direction` are those of a {@link RunCursor}. */
  constructor(tables: StoredTables, runs: readonly RunIndex[], bound: Uint8Array | null, direction: Direction) {
    this.#direction = direction;
    for (const run of runs) this.#insert(new RunCursor(tables, run, bound, direction));
  }

  /** The cursor at the current row, valid until {@link next}. Undefined after the last row. */
  get row(): RunCursor | undefined {
    return this.#cursors.at(-1);
  }

  next(): void {
    const current = this.#cursors.pop()!;
    for (let older = this.row; older !== undefined && compareKeys(older, current) === 0; older = this.row) {
      this.#cursors.pop();
      this.#advance(older);
    }
    this.#advance(current);
  }

  #advance(cursor: RunCursor): void {
    this.passedBytes += cursor.end - cursor.start;
    cursor.next();
    this.#insert(cursor);
  }

  #insert(cursor: RunCursor): void {
    if (!cursor.hasRow) return;
    const cursors = this.#cursors;
    let low = 0;
    for (let high = cursors.length; low < high;) {
      const middle = (low + high) >>> 1;
      const other = cursors[middle]!;
      const isEarlier = (this.#direction * compareKeys(cursor, other) || other.runId - cursor.runId) < 0;
      if (isEarlier) low = middle + 1;
      else high = middle;
    }
    // `splice` would allocate an array for each row.
    cursors.push(cursor);
    for (let at = cursors.length - 1; at > low; at--) cursors[at] = cursors[at - 1]!;
    cursors[low] = cursor;
  }
}

function compareKeys(one: RunCursor, other: RunCursor): number {
  return one.compareKey(other.block, other.start + rowHeadBytes, other.keyEnd);
}
