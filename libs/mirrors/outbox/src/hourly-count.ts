import type { Host } from './ports.ts';

const minuteMs = 60_000;
const minutesMax = 60;

/** Counts events of the last hour, rounded up to a full minute. */
export class HourlyCount {
  readonly #host: Host;
  /** Number of events by minute. Contains only the last hour, oldest first. */
  readonly #minutes = new Map<number, number>();

  constructor(host: Host) {
    this.#host = host;
  }

  add(): void {
    const minute = this.#removeOld();
    this.#minutes.set(minute, (this.#minutes.get(minute) ?? 0) + 1);
  }

  get total(): number {
    this.#removeOld();
    let total = 0;
    for (const count of this.#minutes.values()) total += count;
    return total;
  }

  /** Removes minutes that ended more than an hour ago. Returns the present one. */
  #removeOld(): number {
    const now = Math.floor(this.#host.nowMs() / minuteMs);
    for (const minute of this.#minutes.keys()) {
      if (minute >= now - minutesMax) break;
      this.#minutes.delete(minute);
    }
    return now;
  }
}
