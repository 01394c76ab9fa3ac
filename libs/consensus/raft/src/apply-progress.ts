import { assert } from '@env-cli/support';

import type { Entry, Index } from './entry.ts';
import { sizeOf } from './entry-cache.ts';

/** Tracks the entries that were passed to the state and not yet reported as applied. */
export class ApplyProgress {
  #applyingIndex: Index;
  #appliedIndex: Index;
  /** Batches that are being applied, oldest first. */
  #batches: { readonly last: Index; readonly bytes: number }[] = [];
  #bytes = 0;
  /** The id of the `load` that reads the next entries, or null. */
  loadId: number | null = null;

  constructor(applied: Index) {
    this.#applyingIndex = applied;
    this.#appliedIndex = applied;
  }

  get applyingIndex(): Index {
    return this.#applyingIndex;
  }

  get appliedIndex(): Index {
    return this.#appliedIndex;
  }

  /** The free space for further entries. Never 0 if no entries are being applied. */
  spaceBytes(limitBytes: number): number {
    return this.#batches.length === 0 ? limitBytes : Math.max(0, limitBytes - this.#bytes);
  }

  startApplying(entries: readonly Entry[]): void {
    let bytes = 0;
    for (const entry of entries) {
      assert(entry.index === this.#applyingIndex + 1, 'entries are applied once and in order');
      this.#applyingIndex = entry.index;
      bytes += sizeOf(entry);
    }
    this.#batches.push({ last: this.#applyingIndex, bytes });
    this.#bytes += bytes;
  }

  applied(index: Index): void {
    // A report that is older than an installed snapshot.
    if (index <= this.#appliedIndex) return;
    assert(index <= this.#applyingIndex, 'only entries that were passed to the state are reported as applied');
    this.#appliedIndex = index;
    while (this.#batches.length > 0 && this.#batches[0]!.last <= index) this.#bytes -= this.#batches.shift()!.bytes;
  }

  /** The state was replaced by a snapshot. */
  reset(index: Index): void {
    this.#applyingIndex = index;
    this.#appliedIndex = index;
    this.#batches = [];
    this.#bytes = 0;
    this.loadId = null;
  }
}
