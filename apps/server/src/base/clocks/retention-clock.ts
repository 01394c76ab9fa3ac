/** Maximum speed relative to the monotonic clock. It is above 1, so that the clock makes up for downtime and drift. */
const speedMax = 1.1;

export interface Clocks {
  /** Milliseconds since 1970. May jump. */
  readonly wallMs: () => number;
  readonly monotonicMs: () => number;
}

export const systemClocks: Clocks = { wallMs: () => Date.now(), monotonicMs: () => performance.now() };

/** The wall clock without its jumps ahead, which would make all stored data look old. It is never ahead of the wall clock. */
export class RetentionClock {
  readonly #clocks: Clocks;
  /** The latest plausible time. It does not follow a jump back. */
  #limitMs: number;
  #readAtMs: number;

  /** `startMs` is the time of the newest stored data, because the wall clock can already be wrong when the member starts. */
  constructor(clocks: Clocks, startMs: number) {
    this.#clocks = clocks;
    // A stored time stays ahead after a clock was corrected.
    this.#limitMs = Math.min(startMs, clocks.wallMs());
    this.#readAtMs = clocks.monotonicMs();
  }

  /** Milliseconds since 1970. Call it regularly: a jump is limited to a share of the time since the previous call. */
  advance(): number {
    const [wallMs, monotonicMs] = [this.#clocks.wallMs(), this.#clocks.monotonicMs()];
    const nowMs = Math.min(wallMs, this.#limitMs + (monotonicMs - this.#readAtMs) * speedMax);
    this.#limitMs = Math.max(this.#limitMs, nowMs);
    this.#readAtMs = monotonicMs;
    return nowMs;
  }
}
