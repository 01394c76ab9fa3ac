import { assert } from '@env-cli/support';

import type { Entry, Index } from './entry.ts';

/** The overhead of each entry on disk, on the network and in memory. It limits the number of empty entries too. */
const entryOverheadBytes = 64;

/** The share of the cache for unneeded entries. It is small, because only a full garbage collection frees an entry that stays for seconds. */
const unneededShare = 1 / 16;

/** The size of an entry for all limits in bytes. */
export function sizeOf(entry: { readonly data: Uint8Array }): number {
  return entry.data.length + entryOverheadBytes;
}

/** The newest entries of the log, without gaps. Followers, the log and the state receive the same objects. */
export class EntryCache {
  readonly #bytesMax: number;
  /** Entries before `#head` were evicted. The array is shortened from time to time. */
  #entries: (Entry | undefined)[] = [];
  #head = 0;
  #nextIndex: Index;
  #bytes = 0;
  #slice: { readonly from: Index; readonly bytesMax: number; readonly end: Index; readonly entries: readonly Entry[] } | null =
    null;

  /** `nextIndex` is the index of the next entry. */
  constructor(nextIndex: Index, bytesMax: number) {
    this.#nextIndex = nextIndex;
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The first cached entry, or the next index if the cache is empty. */
  get firstIndex(): Index {
    return (this.#nextIndex - (this.#entries.length - this.#head)) as Index;
  }

  push(entry: Entry): void {
    assert(entry.index === this.#nextIndex, 'the cache has no gaps');
    this.#entries.push(entry);
    this.#bytes += sizeOf(entry);
    this.#nextIndex = (entry.index + 1) as Index;
  }

  truncateFrom(index: Index): void {
    while (this.#nextIndex > index && this.#entries.length > this.#head) {
      this.#bytes -= sizeOf(this.#entries.pop()!);
      this.#nextIndex = (this.#nextIndex - 1) as Index;
    }
    this.#nextIndex = Math.min(this.#nextIndex, index) as Index;
    this.#slice = null;
  }

  /** Removes the oldest entries above the size limit. Entries after `flushedIndex` stay, because they exist only in memory. */
  evict(flushedIndex: Index): void {
    while (this.#bytes > this.#bytesMax && this.#entries.length > this.#head && this.firstIndex <= flushedIndex)
      this.#evictOldest();
  }

  /** Removes entries up to `index`, which are flushed and which no member is known to need. The newest ones stay for a new leader. */
  evictUnneeded(index: Index): void {
    while (this.#bytes > this.#bytesMax * unneededShare && this.firstIndex <= index) this.#evictOldest();
  }

  /** Removes the entries up to `index`. */
  compactTo(index: Index): void {
    while (this.#entries.length > this.#head && this.firstIndex <= index) this.#evictOldest();
  }

  /**
   * Returns entries from `from` up to `end` (exclusive): at most `bytesMax` bytes, but at least one entry. The same arguments
   * return the same array, so that entries for several followers are encoded once.
   */
  slice(from: Index, end: Index, bytesMax: number): readonly Entry[] {
    assert(from >= this.firstIndex && from < end && end <= this.#nextIndex, 'the cache contains the requested entries');
    const memo = this.#slice;
    if (memo !== null && memo.from === from && memo.end === end && memo.bytesMax === bytesMax) return memo.entries;
    const entries: Entry[] = [];
    let bytes = 0;
    const offset = this.#entries.length - this.#nextIndex;
    for (let index: number = from; index < end; index++) {
      const entry = this.#entries[index + offset]!;
      bytes += sizeOf(entry);
      if (bytes > bytesMax && entries.length > 0) break;
      entries.push(entry);
    }
    this.#slice = { from, bytesMax, end, entries };
    return entries;
  }

  #evictOldest(): void {
    this.#bytes -= sizeOf(this.#entries[this.#head]!);
    this.#entries[this.#head++] = undefined;
    this.#slice = null;
    // Shortening the array copies the remaining entries. Wait until they are the smaller part.
    if (this.#head > 1024 && this.#head * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head);
      this.#head = 0;
    }
  }
}
