import { LRUCache } from 'lru-cache';

import type { Host } from './ports.ts';
import type { KeyWriteRate } from './provider.ts';

/**
 * Maximum number of keys per mirror whose writes are remembered. Above it, the key that was written longest ago is removed and
 * has its full burst again.
 */
const keysMax = 100_000;

/**
 * Limits the write rate of each key at one target: a burst, then one write per interval on average. The limiter does not delay
 * writes. The caller checks it and reports each write.
 */
export class KeyWriteLimiter {
  readonly rate: KeyWriteRate;
  readonly #host: Host;
  /** For each key, the earliest time of the next write at an even rate. Sorted by the time of the last write. `max` would allocate all entries at once. */
  readonly #nextMs = new LRUCache<string, number>({ maxSize: keysMax, sizeCalculation: () => 1 });

  constructor(rate: KeyWriteRate, host: Host) {
    this.rate = rate;
    this.#host = host;
  }

  /** Milliseconds until a key can be written; 0: now. */
  waitMs(key: string): number {
    return Math.max(0, (this.#nextMs.peek(key) ?? -Infinity) - this.#host.nowMs());
  }

  /** Counts a write that succeeded or can have succeeded. */
  written(key: string): void {
    const { writesBurst, intervalMs } = this.rate;
    // A key whose next write was possible before this time has its full burst again.
    const restedMs = this.#host.nowMs() - (writesBurst - 1) * intervalMs;
    const startMs = Math.max(this.#nextMs.peek(key) ?? -Infinity, restedMs);
    this.#nextMs.set(key, startMs + intervalMs);
    while ((this.#nextMs.rvalues().next().value ?? Infinity) <= restedMs) this.#nextMs.pop();
  }
}
