import { KeyWriteLimiter } from './key-write-limiter.ts';
import { RateLimiter } from './rate-limiter.ts';
import type { Host } from './ports.ts';
import type { KeyWriteRate, TargetLimits } from './provider.ts';

/** The rate limiters of all targets. Mirrors with the same quota share them. */
export class RateLimiters {
  readonly #host: Host;
  readonly #shared = new Map<string, RateLimiter>();
  readonly #keys = new Map<number, KeyWriteLimiter>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** The rate limiters of one target, by meter. The empty name is for calls without a meter. */
  forTarget(limits: TargetLimits): ReadonlyMap<string, RateLimiter> {
    const { quota = '', meters = {} } = limits;
    return new Map(
      [['', limits] as const, ...Object.entries(meters)].map(([meter, rate]) => {
        const { callsPerSecond, callsBurst } = rate;
        if (quota === '') return [meter, new RateLimiter({ callsPerSecond, callsBurst }, this.#host)];
        // Mirrors can have different rates for the same account. Each rate then has its own limiter, because only an operator can
        // decide which one is right.
        const name = JSON.stringify([quota, meter, callsPerSecond, callsBurst]);
        const limiter = this.#shared.get(name) ?? new RateLimiter({ callsPerSecond, callsBurst }, this.#host);
        this.#shared.set(name, limiter);
        return [meter, limiter];
      }),
    );
  }

  /** The write limiter for the keys of a mirror. It is kept when the mirror is opened again, unless the rate has changed. */
  forKeys(mirror: number, rate: KeyWriteRate): KeyWriteLimiter {
    const known = this.#keys.get(mirror);
    if (known?.rate.intervalMs === rate.intervalMs && known.rate.writesBurst === rate.writesBurst) return known;
    const limiter = new KeyWriteLimiter(rate, this.#host);
    this.#keys.set(mirror, limiter);
    return limiter;
  }

  /** Removes the limiters of deleted mirrors. */
  retainMirrors(mirrors: ReadonlySet<number>): void {
    for (const id of this.#keys.keys()) if (!mirrors.has(id)) this.#keys.delete(id);
  }
}
