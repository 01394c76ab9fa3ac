/** Measures for how long a component has been repeatedly slow. */
export class SlowPeriod {
  readonly #recoveryMs: number;
  #sinceMs: number | null = null;
  #lastMs = 0;

  /** `recoveryMs`: milliseconds without a slow event after which earlier events no longer count. */
  constructor(recoveryMs: number) {
    this.#recoveryMs = recoveryMs;
  }

  /** Records a slow event that began at `fromMs` and ended, or still continues, at `nowMs`. */
  record(fromMs: number, nowMs: number): void {
    if (this.#sinceMs === null || fromMs - this.#lastMs > this.#recoveryMs) this.#sinceMs = fromMs;
    this.#lastMs = nowMs;
  }

  /** The duration of the slow period in milliseconds; 0 if there is none. */
  durationMs(nowMs: number): number {
    return this.#sinceMs === null || nowMs - this.#lastMs > this.#recoveryMs ? 0 : nowMs - this.#sinceMs;
  }

  reset(): void {
    this.#sinceMs = null;
  }
}
