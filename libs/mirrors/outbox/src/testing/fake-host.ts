import type { Host } from '../ports.ts';

interface Timer {
  readonly atMs: number;
  readonly callback: () => void;
}

/** A clock and random numbers under the control of a test. The clock runs only when the test advances it. */
export class FakeHost implements Host {
  /** The result of `random`. */
  randomValue = 0.5;
  /** The result of `hasWrites`. */
  isWriting = false;
  /** The result of `isBusy`. */
  busy = true;
  #nowMs = 0;
  readonly #timers = new Set<Timer>();

  nowMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, callback: () => void): () => void {
    const timer = { atMs: this.#nowMs + delayMs, callback };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  random(): number {
    return this.randomValue;
  }

  /** The member uses one core all the time. */
  cpuMs(): number {
    return this.#nowMs;
  }

  hasWrites(): boolean {
    return this.isWriting;
  }

  isBusy(): boolean {
    return this.busy;
  }

  /**
   * Advances the clock to the next timer and runs it. Returns false if no timer is due before `untilMs`, and sets the clock to
   * that time.
   */
  next(untilMs: number): boolean {
    let first: Timer | null = null;
    for (const timer of this.#timers) if (first === null || timer.atMs < first.atMs) first = timer;
    if (first === null || first.atMs > untilMs) {
      this.#nowMs = Math.max(this.#nowMs, untilMs);
      return false;
    }
    this.#timers.delete(first);
    this.#nowMs = Math.max(this.#nowMs, first.atMs);
    first.callback();
    return true;
  }

  /** Advances the clock, and runs all timers that become due. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    await runPendingTasks();
    while (this.next(untilMs)) await runPendingTasks();
  }

  /**
   * Advances the clock until a condition holds. Throws after an hour. `working` returns a promise while real work is running,
   * such as a file write. The clock stops until the promise settles.
   */
  async until(holds: () => boolean, working: () => Promise<unknown> | null = () => null): Promise<void> {
    const untilMs = this.#nowMs + 3_600_000;
    for (;;) {
      await runPendingTasks();
      if (holds()) return;
      const work = working();
      if (work !== null) await work;
      else if (!this.next(untilMs)) throw new Error('the condition did not hold within an hour');
    }
  }
}

/** Runs all tasks that are ready without advancing the clock. */
export async function runPendingTasks(): Promise<void> {
  for (let i = 0; i < 3; i++) await new Promise((resolve) => setImmediate(resolve));
}
