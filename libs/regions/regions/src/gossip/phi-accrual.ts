/** Gaps that the detector remembers. */
const windowSize = 1_000;

/** A region is suspected from this φ on: a living one is this late once in 10^8 times. */
export const phiThreshold = 8;

/** The highest φ that is reported. It would grow without limit. */
const phiMax = 100;

/** In intervals: the lateness that counts as normal, which allows one lost round, and the smallest deviation. */
const allowance = 1.25;
const deviationMin = 0.02;

/** The φ-accrual failure detector (Hayashibara et al., 2004) for one region. All times are from one monotonic clock. */
export class PhiAccrualDetector {
  readonly #intervalMs: number;
  /** How old the last news was when the next arrived. It begins with the expected gap, so that the first ones weigh little. */
  readonly #gapsMs: number[];
  #aliveMs: number;

  constructor(intervalMs: number, nowMs: number) {
    this.#intervalMs = intervalMs;
    this.#gapsMs = Array.from({ length: windowSize / 10 }, () => intervalMs);
    this.#aliveMs = nowMs;
  }

  /** The region was alive at `aliveMs`. An outage, or a gap that is not `typical`, must not slow down the next detection. */
  heard(aliveMs: number, nowMs: number, isTypical: boolean): void {
    if (aliveMs <= this.#aliveMs) return;
    if (isTypical && this.phi(nowMs) < phiThreshold && this.#gapsMs.push(nowMs - this.#aliveMs) > windowSize)
      this.#gapsMs.shift();
    this.#aliveMs = aliveMs;
  }

  /** −log10 of the probability that a living region is silent for this long. */
  phi(nowMs: number): number {
    const count = this.#gapsMs.length;
    const mean = this.#gapsMs.reduce((sum, gap) => sum + gap, 0) / count;
    const variance = this.#gapsMs.reduce((sum, gap) => sum + (gap - mean) ** 2, 0) / count;
    const deviation = Math.max(Math.sqrt(variance), deviationMin * this.#intervalMs);
    const z = (nowMs - this.#aliveMs - mean - allowance * this.#intervalMs) / deviation;
    // The logistic approximation of the normal distribution by Bowling et al. (2009).
    return Math.min(Math.log10(1 + Math.exp(z * (1.5976 + 0.07056 * z * z))), phiMax);
  }
}
