import type { Row, RowRange } from '@env-cli/keyspace';

import type { StoredTables } from '../stored-tables.ts';
import { bitsOf, hashKey, mayContain } from './key-filter.ts';
import { MergedRuns } from './merged-runs.ts';
import { decodeRunList, drainedRuns, noRuns, type RunList, runListKey } from './run.ts';
import { RunCursor } from './run-cursor.ts';
import { readIndex, type RunIndex } from './run-index.ts';

/** The runs of one version of the write buffer. Reads the environments from them and from their table. */
export class RunSet {
  static readonly empty = new RunSet(noRuns, []);

  readonly list: RunList;
  /** In the order of `list.runs`. */
  readonly indexes: readonly RunIndex[];

  constructor(list: RunList, indexes: readonly RunIndex[]) {
    this.list = list;
    this.indexes = indexes;
  }

  /** The runs that `tables` contain. Reads only the indexes that this set lacks. */
  renewed(tables: StoredTables): RunSet {
    const bytes = tables.get('buffer', runListKey);
    const list = bytes === undefined ? noRuns : decodeRunList(bytes, this.list);
    if (list === this.list) return this;
    const known = new Map(this.indexes.map((index) => [index.id, index]));
    return new RunSet(
      list,
      list.runs.map((run) => known.get(run.id) ?? readIndex(tables, run)),
    );
  }

  /** False if no run contains the key. */
  mayContain(key: Uint8Array): boolean {
    if (this.indexes.length === 0) return false;
    const hash = hashKey(key, 0, key.length);
    const bits = bitsOf(hash);
    return this.indexes.some(({ filter }) => mayContain(filter, hash, bits));
  }

  get(tables: StoredTables, key: Uint8Array): Uint8Array | undefined {
    return (this.indexes.length === 0 ? null : this.#buffered(tables, key)) ?? tables.get('environments', key);
  }

  range(tables: StoredTables, range: RowRange): Row[] {
    const stored = tables.range('environments', range);
    if (this.indexes.length === 0) return stored;
    const { from = null, to = null, reverse = false, limit } = range;
    const direction = reverse ? -1 : 1;
    const merged = new MergedRuns(tables, this.indexes, reverse ? to : from, direction);
    // Runs only add and replace rows, so the stored rows after the limit cannot be among the first ones.
    const rows: Row[] = [];
    for (let at = 0; rows.length < limit;) {
      const next = stored[at];
      const buffered = merged.row;
      if (buffered === undefined || !isWithin(buffered, from, to)) return rows.concat(stored.slice(at, at + limit - rows.length));
      const order = next === undefined ? -1 : direction * buffered.compareKey(next.key, 0, next.key.length);
      const value = order > 0 ? null : buffered.value;
      if (value !== null) rows.push({ key: buffered.key, value });
      else if (order >= 0) rows.push(next!);
      if (order >= 0) at++;
      if (order <= 0) merged.next();
    }
    return rows;
  }

  /** The newest value in a run; null if the table has the valid row. */
  #buffered(tables: StoredTables, key: Uint8Array): Uint8Array | null {
    const hash = hashKey(key, 0, key.length);
    const bits = bitsOf(hash);
    for (let at = this.indexes.length - 1, drained = drainedRuns(this.list, key); at >= drained; at--) {
      const index = this.indexes[at]!;
      if (!mayContain(index.filter, hash, bits)) continue;
      const cursor = new RunCursor(tables, index, key, 1);
      if (cursor.hasRow && cursor.compareKey(key, 0, key.length) === 0) return cursor.value;
    }
    return null;
  }
}

function isWithin(row: RunCursor, from: Uint8Array | null, to: Uint8Array | null): boolean {
  return (from === null || row.compareKey(from, 0, from.length) >= 0) && (to === null || row.compareKey(to, 0, to.length) < 0);
}
