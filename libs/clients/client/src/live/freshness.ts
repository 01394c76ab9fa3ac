import { currentLagMsMax } from '@env-cli/wire';

/** A member sends progress every 10 to 20 s. A connection that is cut reports no error for a longer time. */
const healthySilenceMsMax = 30_000;

/** When values were last known to be current, on a clock that makes no steps. */
export class Freshness {
  #currentAtMs = -Infinity;
  #lagMs = 0;

  /** `lag`: the sender had all writes that were acknowledged this long ago. Without it, the values are current now. */
  confirm(lag?: { readonly ageMs: number }): void {
    this.#lagMs = lag?.ageMs ?? 0;
    this.#currentAtMs = Math.max(this.#currentAtMs, performance.now() - this.#lagMs);
  }

  /** Includes an earlier confirmation, such as that of a cache. The values must be at least as new as they were then. */
  continueFrom(elapsedMs: number): void {
    this.#currentAtMs = Math.max(this.#currentAtMs, performance.now() - elapsedMs);
  }

  /** The values contain all writes that are older. Infinity before the first confirmation. */
  get elapsedMs(): number {
    return performance.now() - this.#currentAtMs;
  }

  /** Like {@link elapsedMs}, but 0 while a healthy sender reports each change. */
  ageMs(isFollowing: boolean): number {
    const { elapsedMs } = this;
    return isFollowing && this.#lagMs < currentLagMsMax && elapsedMs < healthySilenceMsMax ? 0 : elapsedMs;
  }
}
