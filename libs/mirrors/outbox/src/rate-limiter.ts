import type { StopSignal } from './stop-signal.ts';
import { HourlyCount } from './hourly-count.ts';
import type { Host } from './ports.ts';
import type { CallRate } from './provider.ts';

/** Time without throttling before the rate recovers, in milliseconds: 5 seconds. */
const recoveryDelayMs = 5_000;

/**
 * Maximum pause of all calls that one throttled call can cause, in milliseconds: 1 minute. Its own delivery waits for the full
 * requested time.
 */
const pauseMsMax = 60_000;

/** The lowest rate after throttling, as a share of the full rate. */
const slowestShare = 1 / 32;

/** The increase of the rate with each successful call, as a share of the full rate. */
const recoveryShare = 1 / 64;

const secondsPerHour = 3_600;

/**
 * Limits the rate of calls to one target: a burst after a pause, and an average rate. Callers proceed in the order of their
 * requests. The rate is halved when the target throttles, and recovers slowly.
 */
export class RateLimiter {
  readonly #limits: CallRate;
  readonly #host: Host;
  #callsPerSecond: number;
  /** The earliest time of the next call at an even rate. */
  #nextMs = -Infinity;
  #throttledMs = -Infinity;
  #pausedUntilMs = -Infinity;
  /** Functions that end the waits of callers, in their order. */
  readonly #waiting = new Set<(mustQueue: boolean) => void>();
  readonly #started: HourlyCount;

  constructor(limits: CallRate, host: Host) {
    this.#limits = limits;
    this.#host = host;
    this.#callsPerSecond = limits.callsPerSecond;
    this.#started = new HourlyCount(host);
  }

  /** The current number of calls per second. */
  get callsPerSecond(): number {
    return this.#callsPerSecond;
  }

  /**
   * The share of the calls that the limiter allows in an hour and that were not made in the last hour, from 0 to 1. While the target
   * throttles, the limiter allows fewer calls, and the share is smaller.
   */
  get freeShare(): number {
    return Math.max(0, 1 - this.#started.total / (this.#callsPerSecond * secondsPerHour));
  }

  /** Resolves when the caller can make its call, or when the signal stops. The caller must check the signal. */
  async acquire(stopSignal: StopSignal): Promise<void> {
    this.#started.add();
    for (let waitMs = this.#reserve(); waitMs > 0 && !stopSignal.stopped; waitMs = this.#reserve())
      if (!(await this.#wait(waitMs, stopSignal))) return;
  }

  /** Ends a pause that the target has requested. The rate stays as it is. */
  resume(): void {
    const now = this.#host.nowMs();
    if (now >= this.#pausedUntilMs) return;
    [this.#pausedUntilMs, this.#nextMs] = [now, now];
    for (const end of this.#waiting) end(true);
  }

  /** Returns the time until the turn of the caller, in milliseconds. */
  #reserve(): number {
    const now = this.#host.nowMs();
    const spacingMs = 1000 / this.#callsPerSecond;
    const startMs = Math.max(this.#nextMs, now - (this.#limits.callsBurst - 1) * spacingMs);
    this.#nextMs = startMs + spacingMs;
    return startMs - now;
  }

  /** Resolves with true if the caller needs a new turn. */
  #wait(waitMs: number, stopSignal: StopSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (mustQueue: boolean): void => {
        this.#waiting.delete(end);
        cancel();
        unsubscribe();
        resolve(mustQueue);
      };
      const cancel = this.#host.after(waitMs, () => end(false));
      const unsubscribe = stopSignal.onStop(() => end(false));
      this.#waiting.add(end);
    });
  }

  /** The target throttled a call. `retryAfterMs` is the requested pause; 0 if it requested none. */
  throttled(retryAfterMs: number): void {
    const now = this.#host.nowMs();
    this.#throttledMs = now;
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, now + Math.min(retryAfterMs, pauseMsMax));
    this.#nextMs = Math.max(this.#nextMs, this.#pausedUntilMs);
    this.#callsPerSecond = Math.max(this.#callsPerSecond / 2, this.#limits.callsPerSecond * slowestShare);
  }

  /** A call succeeded. */
  succeeded(): void {
    if (this.#callsPerSecond === this.#limits.callsPerSecond || this.#host.nowMs() - this.#throttledMs < recoveryDelayMs) return;
    this.#callsPerSecond = Math.min(
      this.#limits.callsPerSecond,
      this.#callsPerSecond + this.#limits.callsPerSecond * recoveryShare,
    );
  }
}
