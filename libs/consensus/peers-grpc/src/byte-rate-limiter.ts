/** Limits the total rate, in bytes per second, of all transfers that share it. */
export class ByteRateLimiter {
  readonly #bytesPerSecondMax: number;
  readonly #nowMs: () => number;
  /** The time at which the next byte may be sent. */
  #freeFromMs = -Infinity;

  /** `nowMs`: a monotonic clock in milliseconds. */
  constructor(bytesPerSecondMax: number, nowMs: () => number) {
    this.#bytesPerSecondMax = bytesPerSecondMax;
    this.#nowMs = nowMs;
  }

  /**
   * The size of the next chunk: `bytesMax`, or the bytes of one second if that is less. A transfer then never waits for more
   * seconds than there are other transfers. In the largest cluster that is 31 seconds, and a transfer is aborted after 60 seconds
   * without progress.
   */
  portion(bytesMax: number): number {
    return Math.min(bytesMax, this.#bytesPerSecondMax);
  }

  /** Reserves `bytes` and returns the milliseconds to wait before they are sent. Reservations are served in order. */
  take(bytes: number): number {
    const nowMs = this.#nowMs();
    const fromMs = Math.max(nowMs, this.#freeFromMs);
    this.#freeFromMs = fromMs + (bytes / this.#bytesPerSecondMax) * 1000;
    return fromMs - nowMs;
  }
}
