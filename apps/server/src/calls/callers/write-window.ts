import type { EventLoop } from './event-loop.ts';

/**
 * If no write of a caller ends for this time, its writes wait for a quorum or for another region, and cost this member nothing.
 * They then leave the window, so that they do not hold up its other writes.
 */
export const stalledWritesMs = 100;

/** If even the fastest commit takes longer, distance or a disk is the cause. The window then grows in proportion, or it would limit the rate. */
const commitMsUsual = 20;

/** After a pause of this length, the fastest commit is measured again. */
const pauseMs = 2_000;

/** Counts the writes of a caller that have started and have no result. The calls of all others wait behind them in the log. */
export class WriteWindow {
  readonly #loop: EventLoop;
  readonly #onSpace: () => void;
  #counted = { weight: 0 };
  #hasProgress = false;
  #isWatching = false;
  #commitMsMin: number | null = null;
  #endedMs = -Infinity;

  constructor(loop: EventLoop, onSpace: () => void) {
    this.#loop = loop;
    this.#onSpace = onSpace;
  }

  get weight(): number {
    return this.#counted.weight;
  }

  /** The factor for the size of the window, at least 1. */
  get stretch(): number {
    return Math.max(1, (this.#commitMsMin ?? 0) / commitMsUsual);
  }

  /** Returns the function to call when these writes have their results. */
  add(weight: number): (isCommitted: boolean) => void {
    const startMs = this.#loop.nowMs();
    if (startMs - this.#endedMs > pauseMs) this.#commitMsMin = null;
    const counted = this.#counted;
    counted.weight += weight;
    return (isCommitted) => {
      this.#endedMs = this.#loop.nowMs();
      if (isCommitted) this.#commitMsMin = Math.min(this.#commitMsMin ?? Infinity, this.#endedMs - startMs);
      counted.weight -= weight;
      this.#hasProgress = true;
      this.#onSpace();
    };
  }

  /** Call it while a write waits for space. */
  watchForStall(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#hasProgress = false;
    this.#loop.after(stalledWritesMs, () => {
      this.#isWatching = false;
      if (!this.#hasProgress) this.#counted = { weight: 0 };
      this.#onSpace();
    });
  }
}
