import { Violation } from '../checks.ts';
import { Random } from '../random.ts';
import { Timeline } from '../timeline.ts';

/** The virtual time after which work counts as stuck. */
const runMsMax = 900_000;

/** Virtual time for code that uses promises. All promises that an event resolves continue before the next event. */
export class Scheduler {
  readonly random: Random;
  /** How often the run reached each situation. */
  readonly counts = new Map<string, number>();
  readonly trace: ((text: string) => void) | undefined;
  readonly #timeline = new Timeline();
  #failure: { readonly error: unknown } | null = null;

  constructor(seed: number, trace?: (line: string) => void) {
    this.random = new Random(seed);
    this.trace = trace && ((text) => trace(`${this.nowMs} ${text}`));
  }

  get nowMs(): number {
    return this.#timeline.nowMs;
  }

  get events(): number {
    return this.#timeline.events;
  }

  count(situation: string): void {
    this.counts.set(situation, (this.counts.get(situation) ?? 0) + 1);
  }

  /** Returns a function that cancels the timer. Like a timer of Node.js, it waits at least one millisecond. */
  after(ms: number, run: () => void): () => void {
    const event = this.#timeline.after(Math.max(1, Math.ceil(ms)), 'turn', run);
    return () => this.#timeline.cancel(event);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.after(ms, resolve));
  }

  /** Ends the run after this event. The code under test could catch an error that is thrown. */
  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  /** Lets work run in the background. Its failure ends the run. */
  spawn(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.fail(error));
  }

  /** Runs events until `work` has ended. */
  async run<T>(work: Promise<T>): Promise<T> {
    const state = { hasEnded: false };
    const end = (): void => void (state.hasEnded = true);
    work.then(end, end);
    for (const limitMs = this.nowMs + runMsMax; ;) {
      await new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)));
      if (this.#failure !== null) throw this.#failure.error;
      if (state.hasEnded) return work;
      if (!this.#timeline.step() || this.nowMs > limitMs) throw new Violation('every operation ends', `at ${this.nowMs} ms`);
    }
  }
}
