/** No cache was written before this time, so an earlier clock is not set. */
const plausibleMsMin = Date.UTC(2024, 0);

/** The time of a device that can start without a clock. It then continues from the last time that it has saved. */
export class DeviceClock {
  #originMs = -Infinity;

  continueFrom(savedMs: number): void {
    this.#originMs = savedMs - performance.now();
  }

  /** Milliseconds since 1970. */
  nowMs(): number {
    return Math.round(Math.max(Date.now(), this.#originMs + performance.now()));
  }

  /** The time to save with a confirmation. A clock that is set wins, because the saved time can be from one that was ahead. */
  confirm(): number {
    if (Date.now() >= plausibleMsMin) this.#originMs = -Infinity;
    return this.nowMs();
  }
}
