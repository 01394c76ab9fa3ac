/** Times of a thread in milliseconds. */
export interface LoopClock {
  nowMs(): number;
  /** The total time for which the event loop has waited for events. */
  idleMs(): number;
}

const loopClock: LoopClock = { nowMs: () => performance.now(), idleMs: () => performance.nodeTiming.idleTime };

/**
 * Milliseconds after a turn within which the next one can be prompt. After a pause of the process, a turn must see all events that
 * arrived meanwhile (docs/internals/raft.md, "Rules for Node.js").
 */
export const promptMsMax = 10;

/** Runs a function once for any number of requests. Each run is a turn. */
export class TurnScheduler {
  readonly #run: () => void;
  readonly #clock: LoopClock;
  #isScheduled = false;
  /** The values of the clock at the beginning of the last turn. */
  #turnMs = -Infinity;
  #idleMs = 0;

  constructor(run: () => void, clock: LoopClock = loopClock) {
    this.#run = run;
    this.#clock = clock;
  }

  /** Requests a turn after all events that are ready. */
  readonly schedule = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(this.#turn);
  };

  /**
   * Requests a turn directly after the current event, if that event woke the thread. The turn then needs no further pass of the event
   * loop, which shortens a single write by 2 to 6 %. In all other cases, this is like {@link schedule}, so a busy thread still forms
   * batches and never delays its other events.
   */
  readonly schedulePromptly = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const isPrompt = this.#clock.idleMs() > this.#idleMs && this.#clock.nowMs() - this.#turnMs < promptMsMax;
    if (isPrompt) queueMicrotask(this.#turn);
    else setImmediate(this.#turn);
  };

  readonly #turn = (): void => {
    this.#isScheduled = false;
    this.#turnMs = this.#clock.nowMs();
    this.#idleMs = this.#clock.idleMs();
    this.#run();
  };
}
