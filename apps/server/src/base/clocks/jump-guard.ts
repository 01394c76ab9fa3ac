import type { Clocks } from './retention-clock.ts';

/** A smaller step of the wall clock is an ordinary correction. */
const stepMsMax = 60_000;
/** A wall clock that has kept its new time for this long counts as right. */
export const settleMs = 300_000;

/** Finds the minutes after a jump of the wall clock, in which work that cannot be undone must wait. */
export class JumpGuard {
  readonly #clocks: Clocks;
  readonly #onJump: (jumpMs: number) => void;
  /** The trusted difference between the wall clock and the monotonic clock. */
  #offsetMs: number;
  /** On the monotonic clock. Null while the wall clock is trusted. */
  #jumpedAtMs: number | null = null;

  constructor(clocks: Clocks, onJump: (jumpMs: number) => void) {
    this.#clocks = clocks;
    this.#onJump = onJump;
    this.#offsetMs = clocks.wallMs() - clocks.monotonicMs();
  }

  /** False from a jump until the clock returns, or until {@link settleMs} have passed. Call it regularly. */
  isSteady(): boolean {
    const monotonicMs = this.#clocks.monotonicMs();
    const jumpMs = this.#clocks.wallMs() - monotonicMs - this.#offsetMs;
    if (Math.abs(jumpMs) > stepMsMax) {
      if (this.#jumpedAtMs === null) this.#onJump(jumpMs);
      this.#jumpedAtMs ??= monotonicMs;
      if (monotonicMs - this.#jumpedAtMs < settleMs) return false;
    }
    this.#offsetMs += jumpMs;
    this.#jumpedAtMs = null;
    return true;
  }
}
