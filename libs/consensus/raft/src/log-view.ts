import { assert } from '@env-cli/support';

import type { InitialState } from './interface.ts';
import type { Entry, Index, Term } from './entry.ts';
import { EntryCache } from './entry-cache.ts';
import { TermRuns } from './term-runs.ts';
import { Writes } from './writes.ts';

/**
 * The log of a member: the terms of all entries, the newest entries, the flushed index and the commit index. Entries that are not
 * in the cache are only on disk. A `load` effect reads them.
 */
export class LogView {
  readonly #cacheBytesMax: number;
  #terms: TermRuns;
  #cache: EntryCache;
  readonly #writes: Writes;
  #commitIndex: Index;
  /** Configuration entries that have not taken effect, ascending. */
  #pendingConfigurations: Index[];

  constructor(initial: InitialState, cacheBytesMax: number) {
    const { previous, lastIndex, termRuns } = initial.log;
    assert(initial.applied >= previous.index && initial.applied <= lastIndex, 'the applied index is within the log');
    this.#cacheBytesMax = cacheBytesMax;
    this.#terms = new TermRuns(previous, lastIndex, termRuns);
    this.#cache = new EntryCache((lastIndex + 1) as Index, cacheBytesMax);
    this.#writes = new Writes(lastIndex);
    // Applied entries are committed. The leader reports any higher commit index (raft.pdf §5.3).
    this.#commitIndex = initial.applied;
    this.#pendingConfigurations = initial.log.configurations.filter((index) => index > initial.applied);
    this.#commitImplied();
  }

  get previousIndex(): Index {
    return this.#terms.previousIndex;
  }

  get lastIndex(): Index {
    return this.#terms.lastIndex;
  }

  get lastTerm(): Term {
    return this.#terms.lastTerm;
  }

  get flushedIndex(): Index {
    return this.#writes.flushedIndex;
  }

  get commitIndex(): Index {
    return this.#commitIndex;
  }

  /** The first entry in the cache, or the index after the last entry if the cache is empty. */
  get cachedFromIndex(): Index {
    return this.#cache.firstIndex;
  }

  get cacheBytes(): number {
    return this.#cache.bytes;
  }

  /** The writes that are not durable. */
  get writes(): Writes {
    return this.#writes;
  }

  /** The term of an entry, or of the entry before the first one. Null if the log does not contain the index. */
  termAt(index: Index): Term | null {
    return this.#terms.termAt(index);
  }

  /**
   * Whether the log contains this entry. If so, it matches every other log with this entry up to that index (log matching,
   * raft.pdf §5.3).
   */
  has(index: Index, term: Term): boolean {
    return this.#terms.termAt(index) === term;
  }

  /** See {@link TermRuns.lastAtMost}. */
  lastAtMost(index: Index, term: Term): { readonly index: Index; readonly term: Term } {
    return this.#terms.lastAtMost(index, term);
  }

  /** Whether a log that ends with this entry is at least as up-to-date as this log (raft.pdf §5.4.1). */
  isUpToDate(index: Index, term: Term): boolean {
    return term > this.lastTerm || (term === this.lastTerm && index >= this.lastIndex);
  }

  /** The indexes of configurations that have not taken effect, ascending. At most one of them is not committed. */
  get pendingConfigurations(): readonly Index[] {
    return this.#pendingConfigurations;
  }

  /** The configuration at this index took effect. */
  configurationAdopted(index: Index): void {
    this.#pendingConfigurations = this.#pendingConfigurations.filter((other) => other > index);
  }

  /** Appends entries. Replaces existing entries from the index of the first one. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    if (first.index <= this.lastIndex) {
      assert(first.index > this.#commitIndex, 'committed entries are never overwritten');
      this.#terms.truncateFrom(first.index);
      this.#cache.truncateFrom(first.index);
      this.#pendingConfigurations = this.#pendingConfigurations.filter((index) => index < first.index);
    }
    for (const entry of entries) {
      this.#terms.push(entry.index, entry.term);
      this.#cache.push(entry);
      if (entry.kind === 'configuration') this.#pendingConfigurations.push(entry.index);
    }
    this.#commitImplied();
  }

  /** Returns cached entries from `from` up to `end` (exclusive): at most `bytesMax` bytes, but at least one entry. */
  slice(from: Index, end: Index, bytesMax: number): readonly Entry[] {
    return this.#cache.slice(from, end, bytesMax);
  }

  /** Raises the commit index to `index`. A lower index has no effect. */
  commitTo(index: Index): void {
    if (index <= this.#commitIndex) return;
    assert(index <= this.lastIndex, 'the log contains all committed entries (otherwise this disk has lost durable data)');
    this.#commitIndex = index;
  }

  /** The write with this sequence and all earlier ones are durable. */
  stored(sequence: number): void {
    this.#writes.stored(sequence);
    this.#cache.evict(this.#writes.flushedIndex);
  }

  /** Frees the memory of entries up to `index`. They can still be loaded. */
  evictUnneeded(index: Index): void {
    this.#cache.evictUnneeded(Math.min(index, this.#writes.flushedIndex) as Index);
  }

  /** Removes the entries up to `index`. */
  compactTo(index: Index): void {
    if (index <= this.previousIndex) return;
    this.#terms.compactTo(index);
    this.#cache.compactTo(index);
  }

  /**
   * Restarts the log after a snapshot that ends with this entry. Returns the sequence of the write that does the same on disk.
   */
  reset(index: Index, term: Term): number {
    this.#terms = new TermRuns({ index, term }, index, []);
    this.#cache = new EntryCache((index + 1) as Index, this.#cacheBytesMax);
    this.#commitIndex = index;
    this.#pendingConfigurations = [];
    return this.#writes.beginReset(index);
  }

  /**
   * A leader proposes a configuration only after the previous one has taken effect. Of two pending configurations, the first is
   * therefore committed, even if this process has received no commit index yet.
   */
  #commitImplied(): void {
    const impliedIndex = this.#pendingConfigurations.at(-2);
    if (impliedIndex !== undefined) this.commitTo(impliedIndex);
  }
}
