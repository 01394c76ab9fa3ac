import { monitorEventLoopDelay } from 'node:perf_hooks';

import { periodMs, RecentMaximum } from './recent-maximum.ts';

/**
 * Interval in milliseconds between two samples. Each sample wakes the thread. At 10 ms, samples caused most of the CPU time of an
 * idle member.
 */
const resolution = 50;

/** Metrics about the delay of the event loop of this thread. */
export class LoopDelay {
  readonly #thread: string;
  readonly #histogram = monitorEventLoopDelay({ resolution });
  readonly #p99 = new RecentMaximum();
  readonly #max = new RecentMaximum();
  readonly #timer = setInterval(() => this.#endPeriod(), periodMs).unref();

  constructor(thread: string) {
    this.#thread = thread;
    this.#histogram.enable();
  }

  /** Returns the delays of the last minute in seconds. The percentile is the highest one of its complete periods. */
  metrics(): Record<string, number> {
    const nowMs = performance.now();
    return {
      [`event_loop_delay_p99_seconds_${this.#thread}`]: delaySeconds(this.#p99.at(nowMs)),
      [`event_loop_delay_max_seconds_${this.#thread}`]: delaySeconds(Math.max(this.#max.at(nowMs), this.#histogram.max)),
    };
  }

  close(): void {
    clearInterval(this.#timer);
    this.#histogram.disable();
  }

  #endPeriod(): void {
    this.#p99.add(this.#histogram.percentile(99), performance.now());
    this.#max.add(this.#histogram.max, performance.now());
    this.#histogram.reset();
  }
}

/** The delay in a value of the histogram. Node.js records the time between two samples, which includes the interval. */
export function delaySeconds(betweenSamplesNs: number): number {
  const delayNs = betweenSamplesNs - resolution * 1e6;
  return delayNs > 0 ? delayNs / 1e9 : 0;
}
