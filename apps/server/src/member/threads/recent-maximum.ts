/** Length of one period in milliseconds. */
export const periodMs = 10_000;
/** Number of complete periods that count. Together they cover the default interval of Prometheus, one minute. */
const periodsMax = 6;

/** The highest value of the last minute. Reading does not change it, so that several scrapers see the same values. */
export class RecentMaximum {
  /** The highest value of each period, by the number of the period. */
  readonly #highest = new Map<number, number>();

  add(value: number, nowMs: number): void {
    const period = Math.floor(nowMs / periodMs);
    const highest = this.#highest.get(period);
    if (highest === undefined) this.#forgetBefore(period - periodsMax);
    if (highest === undefined || value > highest) this.#highest.set(period, value);
  }

  /** 0 without values. */
  at(nowMs: number): number {
    this.#forgetBefore(Math.floor(nowMs / periodMs) - periodsMax);
    return Math.max(0, ...this.#highest.values());
  }

  #forgetBefore(first: number): void {
    for (const period of this.#highest.keys()) if (period < first) this.#highest.delete(period);
  }
}
