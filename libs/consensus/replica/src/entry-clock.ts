import type { Term } from '@env-cli/raft';

import type { Clock } from './ports.ts';

/** Adds the leader's time to entries (docs/internals/invariants.md, "Time"). */
export class EntryClock {
  readonly #clock: Clock;
  #term: Term | null = null;
  #previousMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the time stamp of the next entry in a term. `deltaMs` is 0 for the first entry of a term, because this leader did not
   * measure the time before it.
   */
  stamp(term: Term): { stampMs: number; deltaMs: number } {
    const nowMs = this.#clock.monotonicMs();
    const stampMs = Math.max(0, Math.floor(this.#clock.wallMs()));
    if (this.#term !== term) {
      this.#term = term;
      this.#previousMs = nowMs;
      return { stampMs, deltaMs: 0 };
    }
    const deltaMs = Math.max(0, Math.floor(nowMs - this.#previousMs));
    // Keep the fraction for the next entry. At a thousand entries per second, rounding would stop the cluster's clock.
    this.#previousMs += deltaMs;
    return { stampMs, deltaMs };
  }
}
