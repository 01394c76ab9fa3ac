/** Maximum number of recorded probes. With one probe every 20 ms they cover more than a second. */
const probesMax = 64;

/** Milliseconds for which probes continue after the last read with a staleness limit. */
const activeMs = 10_000;

/** Milliseconds between two probes. */
const intervalMsMin = 20;
const intervalMsMax = 250;

interface Probe {
  readonly sentMs: number;
  readonly index: number;
}

/**
 * Measures the maximum staleness of the local state with this member's monotonic clock.
 *
 * A probe is a read index that was requested at `sentMs`. Every write that was acknowledged before has at most this index. A
 * state that has applied the index is therefore at most (now − sentMs) old. The result depends on no other clock, and a deposed
 * leader cannot confirm a probe because a quorum must do so (docs/ARCHITECTURE.md, "EVENTUAL reads with a maximum lag").
 */
export class Freshness {
  #probes: Probe[] = [];
  #lastReadMs = Number.NEGATIVE_INFINITY;
  #lagMsMin = Number.POSITIVE_INFINITY;

  /** Records a read with a staleness limit. Probes then continue for a while, at an interval that suits the limit. */
  readRequested(maxLagMs: number, nowMs: number): void {
    if (nowMs - this.#lastReadMs > activeMs) this.#lagMsMin = Number.POSITIVE_INFINITY;
    this.#lastReadMs = nowMs;
    this.#lagMsMin = Math.min(this.#lagMsMin, maxLagMs);
  }

  /** Milliseconds until the next probe, or null if no read needs one. */
  intervalMs(nowMs: number): number | null {
    if (nowMs - this.#lastReadMs > activeMs) return null;
    return Math.min(intervalMsMax, Math.max(intervalMsMin, this.#lagMsMin / 2));
  }

  probeConfirmed(sentMs: number, index: number): void {
    // Replies may arrive out of order. An earlier probe with the same or a higher index adds no information.
    this.#probes = this.#probes.filter((probe) => probe.sentMs > sentMs || probe.index < index);
    this.#probes.push({ sentMs, index });
    this.#probes.sort((a, b) => a.sentMs - b.sentMs);
    if (this.#probes.length > probesMax) this.#probes.shift();
  }

  /** The time at which a state with this applied index was certainly up to date; −∞ if unknown. */
  newestMs(appliedIndex: number): number {
    for (let place = this.#probes.length - 1; place >= 0; place--) {
      const probe = this.#probes[place]!;
      if (probe.index <= appliedIndex) return probe.sentMs;
    }
    return Number.NEGATIVE_INFINITY;
  }
}
