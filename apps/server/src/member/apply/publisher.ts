import type { ReadSignal } from '../threads/read-signal.ts';

/**
 * Maximum time in milliseconds for which a batch stays staged, unless the apply thread is busy with another one. It is shorter than
 * the delay of `CommittedEntries`, so that a follower does not delay its batches twice.
 */
export const stagedMsMax = 10;

/** Number of batches after a read that are published at once. Further reads are likely, and would wait for staged ones. */
export const batchesAfterRead = 16;

/**
 * Decides when the apply thread publishes its staged batches (docs/decisions/0080-staged-batches.md).
 *
 * A commit of LMDB is a large part of the cost of a single write. While no call reads the state, batches therefore share one.
 * The first batch after a pause is published at once.
 */
export class Publisher {
  readonly #reads: ReadSignal;
  readonly #onDue: () => void;
  #promptBatches = 0;
  #isStaged = false;
  /** Runs while batches follow each other. */
  #timer: NodeJS.Timeout | null = null;

  /** `onDue` must publish the staged batches. */
  constructor(reads: ReadSignal, onDue: () => void) {
    this.#reads = reads;
    this.#onDue = onDue;
  }

  /** Call it once after each staged batch. If it returns false, `onDue` is called later. */
  mustPublish(isUrgent: boolean): boolean {
    if (this.#reads.take()) this.#promptBatches = batchesAfterRead;
    this.#isStaged = !isUrgent && this.#promptBatches === 0 && this.#timer !== null;
    if (this.#promptBatches > 0) this.#promptBatches--;
    else this.#startTimer();
    return !this.#isStaged;
  }

  /** Calls `onDue` now if a batch is staged. */
  flush(): void {
    if (!this.#isStaged) return;
    this.#isStaged = false;
    this.#onDue();
  }

  /** Forgets the staged batches. */
  reset(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#isStaged = false;
  }

  #startTimer(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      if (this.#isStaged) this.#startTimer();
      this.flush();
    }, stagedMsMax);
  }
}
