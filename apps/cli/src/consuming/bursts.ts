/** Default pause that ends a burst of changes. It covers the start of the next `env-cli set` in a script. */
export const quietMsDefault = 1000;

/** A burst ends after this many pauses even if changes continue. */
const pausesMax = 10;

/** Joins changes that follow each other closely, for one consumer. */
export class Bursts {
  readonly #quietMs: number;
  readonly #signal: AbortSignal;
  #quietTimer: NodeJS.Timeout | undefined;
  #limitTimer: NodeJS.Timeout | undefined;
  #isDue = false;
  #wake: () => void = () => undefined;

  constructor(quietMs: number, signal: AbortSignal) {
    this.#quietMs = quietMs;
    this.#signal = signal;
    signal.addEventListener('abort', () => this.#end(), { once: true });
  }

  /** Reports one change. */
  add(): void {
    if (this.#signal.aborted) return;
    clearTimeout(this.#quietTimer);
    this.#quietTimer = setTimeout(() => this.#end(), this.#quietMs);
    this.#limitTimer ??= setTimeout(() => this.#end(), pausesMax * this.#quietMs);
  }

  /** Waits for the end of a burst. All bursts since the last call count as one. Returns false after the signal. */
  async next(): Promise<boolean> {
    if (!this.#isDue && !this.#signal.aborted) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    this.#isDue = false;
    return !this.#signal.aborted;
  }

  #end(): void {
    clearTimeout(this.#quietTimer);
    clearTimeout(this.#limitTimer);
    this.#limitTimer = undefined;
    this.#isDue = true;
    this.#wake();
  }
}
