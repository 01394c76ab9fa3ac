import { assert, ByteWriter } from '@env-cli/support';

import type { WritableTables } from '../stored-tables.ts';
import { MergedRuns } from './merged-runs.ts';
import { type DrainPosition, encodeRunList, hasReached, pageKey, runListKey } from './run.ts';
import { bytesOf, levelOf, runsToMerge } from './run-levels.ts';
import { RunSet } from './run-set.ts';
import { RunWriter } from './run-writer.ts';

const lowestKey = new Uint8Array(0);

/** Changes the runs of the write buffer within the write transaction (docs/decisions/0079-write-buffer.md). */
export class WriteBuffer {
  readonly #tables: WritableTables;
  readonly #writer = new ByteWriter(4096);
  #runs: RunSet;
  /** The version of the list of runs in the tables. */
  #savedVersion: number;

  /** Reads the runs. After a transaction that failed, this object must be replaced. */
  constructor(tables: WritableTables) {
    this.#tables = tables;
    this.#runs = RunSet.empty.renewed(tables);
    this.#savedVersion = this.#runs.list.version;
  }

  get runs(): RunSet {
    return this.#runs;
  }

  get bytes(): number {
    return bytesOf(this.#runs.list.runs);
  }

  /** No other call may change the buffer until the run is added. */
  beginRun(): RunWriter {
    return new RunWriter(this.#tables, this.#runs.list.lastId + 1);
  }

  /** Adds the newest run, and merges small runs. `passBytes` is the size of a full buffer. */
  addRun(writer: RunWriter, passBytes: number): void {
    this.#append(writer, passBytes);
    for (let count; (count = runsToMerge(this.#runs.list.runs, passBytes)) > 0;) {
      const first = this.#runs.indexes.length - count;
      const merged = new MergedRuns(this.#tables, this.#runs.indexes.slice(first), null, 1);
      const result = this.beginRun();
      for (; merged.row !== undefined; merged.next()) result.copy(merged.row);
      this.#remove(first, count);
      this.#append(result, passBytes);
    }
  }

  /** Moves about `bytesMax` of the next rows to their table, and removes the runs whose rows are all there. */
  drain(bytesMax: number): void {
    const { list, indexes } = this.#runs;
    if (indexes.length === 0) return;
    const merged = new MergedRuns(this.#tables, indexes, list.drain.key, 1);
    for (; merged.row !== undefined && merged.passedBytes < bytesMax; merged.next()) {
      const { key, value } = merged.row;
      if (value !== null) this.#tables.put('environments', key, value);
    }
    const { pass } = list.drain;
    const drain: DrainPosition =
      merged.row === undefined ? { pass: pass + 1, key: lowestKey } : { pass, key: merged.row.key.slice() };
    this.#runs = new RunSet({ ...list, version: list.version + 1, drain }, indexes);
    // Only the oldest runs may be removed. Without a newer run, the outdated row of an older one would be valid again.
    const firstKept = list.runs.findIndex(({ drainedAt }) => !hasReached(drain, drainedAt));
    this.#remove(0, firstKept === -1 ? indexes.length : firstKept);
  }

  /** Writes the list of runs. Must be the last call of each transaction. */
  save(): void {
    const { list } = this.#runs;
    if (list.version === this.#savedVersion) return;
    this.#tables.put('buffer', runListKey, encodeRunList(this.#writer, list));
    this.#savedVersion = list.version;
  }

  #append(writer: RunWriter, passBytes: number): void {
    const { pages, index } = writer.finish();
    const { version, lastId, drain, runs } = this.#runs.list;
    assert(pages.id === lastId + 1, 'runs are written one at a time');
    const run = { ...pages, level: levelOf(pages.bytes, passBytes), drainedAt: { pass: drain.pass + 1, key: drain.key } };
    const list = { version: version + 1, lastId: run.id, drain, runs: [...runs, run] };
    this.#runs = new RunSet(list, [...this.#runs.indexes, index]);
  }

  #remove(first: number, count: number): void {
    const { list, indexes } = this.#runs;
    for (const { id, pageCount } of list.runs.slice(first, first + count))
      for (let page = 0; page < pageCount; page++) this.#tables.remove('buffer', pageKey(id, page));
    const runs = list.runs.toSpliced(first, count);
    this.#runs = new RunSet({ ...list, version: list.version + 1, runs }, indexes.toSpliced(first, count));
  }
}
