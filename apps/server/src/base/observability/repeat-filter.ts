const periodMs = 60_000;
const linesPerPeriodMax = 100;

/** Limits the log lines of failures that repeat: one a minute for each key. */
export class RepeatFilter {
  readonly #logged = new Set<string>();
  #periodEndMs = -Infinity;

  isDue(key: string, nowMs: number = performance.now()): boolean {
    if (nowMs >= this.#periodEndMs) {
      this.#logged.clear();
      this.#periodEndMs = nowMs + periodMs;
    }
    if (this.#logged.has(key) || this.#logged.size >= linesPerPeriodMax) return false;
    this.#logged.add(key);
    return true;
  }
}
