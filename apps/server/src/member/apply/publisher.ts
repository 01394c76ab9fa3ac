import type { StagedWork } from '@env-cli/store-lmdb';

import type { ReadSignal } from '../threads/read-signal.ts';

/**
 * Time in milliseconds for which a few rows stay staged, unless the apply thread is busy with another batch. It is shorter than
 * the delay of `CommittedEntries`, so that a follower does not delay its batches twice.
 */
export const stagedMsMin = 10;

/** Each staged row extends that time, so that a load of more than 4,000 rows a second keeps the transaction open. */
export const stagedMsPerRow = 0.25;

/** The limits of an open transaction. LMDB keeps its changed pages in memory, and the next read waits for their commit. */
export const stagedMax = { ms: 1_000, rows: 32_768, bytes: 16 * 2 ** 20 } as const;

/** Time in milliseconds after a read in which batches are published at once. Further reads are likely, and would wait for staged ones. */
export const promptMsAfterRead = 25;

export interface PublisherPorts {
  readonly reads: ReadSignal;
  readonly staged: () => StagedWork;
  readonly nowMs: () => number;
  /** Must publish the staged batches. */
  readonly onDue: () => void;
}

/**
 * Decides when the apply thread publishes its staged batches (docs/decisions/0080-staged-batches.md).
 *
 * A commit of LMDB is a large part of the cost of a single write, and it writes each changed page to a new place. While no call
 * reads the state, batches therefore share one. The first batch after a pause is published at once.
 */
export class Publisher {
  readonly #ports: PublisherPorts;
  #promptUntilMs = -Infinity;
  /** When the first staged batch was applied. Null if none is staged. */
  #stagedSinceMs: number | null = null;
  /** Runs while batches follow each other. */
  #timer: NodeJS.Timeout | null = null;

  constructor(ports: PublisherPorts) {
    this.#ports = ports;
  }

  /** Call it once after each staged batch. If it returns false, `onDue` is called later. */
  mustPublish(isUrgent: boolean): boolean {
    const nowMs = this.#ports.nowMs();
    if (this.#ports.reads.take()) this.#promptUntilMs = nowMs + promptMsAfterRead;
    const isPrompt = nowMs < this.#promptUntilMs;
    const { rows, bytes } = this.#ports.staged();
    const isFull = rows >= stagedMax.rows || bytes >= stagedMax.bytes;
    const isDue = isUrgent || isPrompt || isFull || this.#timer === null;
    // The timer of a large batch that is already published must not delay a small one.
    if (!isDue && this.#stagedSinceMs === null) this.reset();
    this.#stagedSinceMs = isDue ? null : (this.#stagedSinceMs ?? nowMs);
    if (!isPrompt) this.#startTimer(stagedMsFor(rows));
    return isDue;
  }

  /** Calls `onDue` now if a batch is staged. */
  flush(): void {
    if (this.#stagedSinceMs === null) return;
    this.#stagedSinceMs = null;
    this.#ports.onDue();
  }

  /** Forgets the staged batches. */
  reset(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#stagedSinceMs = null;
  }

  #startTimer(delayMs: number): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      if (this.#stagedSinceMs === null) return;
      const leftMs = this.#stagedSinceMs + stagedMsFor(this.#ports.staged().rows) - this.#ports.nowMs();
      if (leftMs > stagedMsMin) return this.#startTimer(leftMs);
      this.#startTimer(stagedMsMin);
      this.flush();
    }, delayMs);
  }
}

function stagedMsFor(rows: number): number {
  return Math.min(stagedMax.ms, Math.max(stagedMsMin, rows * stagedMsPerRow));
}
