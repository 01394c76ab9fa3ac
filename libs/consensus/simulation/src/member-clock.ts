import type { Timeline } from './timeline.ts';

/** The clocks of one machine. They can drift, stop and be set. */
export class MemberClock {
  readonly #timeline: Timeline;
  /** The value of the monotonic clock at `#sinceMs` of virtual time. From there it runs at `#rate`. */
  #shownMs = 0;
  #sinceMs = 0;
  #rate = 1;
  #frozen = false;
  #wallSkewMs = 0;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  readonly monotonicMs = (): number =>
    this.#frozen ? this.#shownMs : this.#shownMs + (this.#timeline.nowMs - this.#sinceMs) * this.#rate;

  readonly wallMs = (): number => 1_700_000_000_000 + this.#timeline.nowMs + this.#wallSkewMs;

  /** Milliseconds of this clock per millisecond of virtual time. */
  get rate(): number {
    return this.#rate;
  }

  set rate(rate: number) {
    this.#settle();
    this.#rate = rate;
  }

  stepWall(byMs: number): void {
    this.#wallSkewMs += byMs;
  }

  /** Stops the monotonic clock. Timers and messages continue. */
  freeze(): void {
    this.#settle();
    this.#frozen = true;
  }

  /** Restarts the clock, from the time at which it stopped or from the current time. */
  thaw(catchesUp: boolean): void {
    if (!this.#frozen) return;
    this.#frozen = false;
    if (!catchesUp) this.#sinceMs = this.#timeline.nowMs;
  }

  #settle(): void {
    this.#shownMs = this.monotonicMs();
    this.#sinceMs = this.#timeline.nowMs;
  }
}
