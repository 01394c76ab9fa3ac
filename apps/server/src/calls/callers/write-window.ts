import type { EventLoop } from './event-loop.ts';

/**
 * If no write of a caller ends for this time, its writes wait for a quorum or for another region, and cost this member nothing.
 * They then leave the window, so that they do not hold up its other writes.
 */
export const stalledWritesMs = 100;

/** Counts the writes of a caller that have started and have no result. The calls of all others wait behind them in the log. */
export class WriteWindow {
  readonly #loop: EventLoop;
  readonly #onSpace: () => void;
  #counted = { weight: 0 };
  #hasProgress = false;
  #isWatching = false;

  constructor(loop: EventLoop, onSpace: () => void) {
    this.#loop = loop;
    this.#onSpace = onSpace;
  }

  get weight(): number {
    return this.#counted.weight;
  }

  /** Returns the function to call when these writes have their results. */
  add(weight: number): () => void {
    const counted = this.#counted;
    counted.weight += weight;
    return () => {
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
