import { assert } from '@env-cli/support';

import type { Index } from './entry.ts';

/** A write that is not durable. When it is, the log is durable up to `coveredIndex`. 0 if the write has no entries. */
interface PendingWrite {
  readonly sequence: number;
  coveredIndex: Index;
}

/**
 * Tracks which entries of the log are durable while writes are in flight.
 *
 * This prevents the ABA race (bug 19 in docs/internals/raft.md): a write covers an entry only until a later write, durable or not,
 * overwrites the entry. A late acknowledgement therefore does not count for the new entries, even if a new entry has the index
 * and the term of an old one.
 */
export class Writes {
  /** Oldest first. */
  #pending: PendingWrite[] = [];
  #sequence = 0;
  #flushedIndex: Index;

  constructor(flushedIndex: Index) {
    this.#flushedIndex = flushedIndex;
  }

  /** The log is durable up to this index. Decreases only when entries are overwritten. */
  get flushedIndex(): Index {
    return this.#flushedIndex;
  }

  get idle(): boolean {
    return this.#pending.length === 0;
  }

  /** The sequence of the next write. */
  get nextSequence(): number {
    return this.#sequence + 1;
  }

  /**
   * Adds a write of the entries from `first` to `last` and returns its sequence. `last` is `first` − 1 if the write has no
   * entries.
   */
  begin(first: Index, last: Index): number {
    const sequence = ++this.#sequence;
    const hasEntries = last >= first;
    if (hasEntries) this.#overwriteFrom(first);
    this.#pending.push({ sequence, coveredIndex: hasEntries ? last : (0 as Index) });
    return sequence;
  }

  /**
   * Restarts the log after `index` and returns the sequence of the write. The state durably contains all entries up to `index`.
   */
  beginReset(index: Index): number {
    this.#overwriteFrom(1 as Index);
    this.#flushedIndex = index;
    const sequence = ++this.#sequence;
    this.#pending.push({ sequence, coveredIndex: 0 as Index });
    return sequence;
  }

  /** The write with this sequence and all earlier ones are durable. */
  stored(sequence: number): void {
    assert(sequence <= this.#sequence, 'only requested writes are reported as stored');
    let done = 0;
    for (const write of this.#pending) {
      if (write.sequence > sequence) break;
      this.#flushedIndex = Math.max(this.#flushedIndex, write.coveredIndex) as Index;
      done++;
    }
    if (done > 0) this.#pending.splice(0, done);
  }

  #overwriteFrom(first: Index): void {
    this.#flushedIndex = Math.min(this.#flushedIndex, first - 1) as Index;
    const newest = this.#pending.findLast((write) => write.coveredIndex > 0);
    // Most writes append after the last entry, which changes no earlier write.
    if (newest === undefined || newest.coveredIndex < first) return;
    for (const write of this.#pending) write.coveredIndex = Math.min(write.coveredIndex, first - 1) as Index;
  }
}
