import type { EventLoop } from '../calls/callers/event-loop.ts';

/** An event loop whose passes and time a test controls. */
export class FakeEventLoop implements EventLoop {
  timeMs = 0;
  #due: { readonly atMs: number; readonly run: () => void }[] = [];
  readonly #afterPromises: (() => void)[] = [];

  nowMs(): number {
    return this.timeMs;
  }

  nextPass(run: () => void): void {
    this.after(0, run);
  }

  afterPromises(run: () => void): void {
    this.#afterPromises.push(run);
  }

  after(ms: number, run: () => void): void {
    this.#due.push({ atMs: this.timeMs + ms, run });
  }

  /** Lets time pass, and then runs one pass. */
  pass(ms = 0): void {
    this.timeMs += ms;
    const ready = this.#due.filter(({ atMs }) => atMs <= this.timeMs);
    this.#due = this.#due.filter((each) => !ready.includes(each));
    for (const { run } of ready) {
      run();
      for (const next of this.#afterPromises.splice(0)) next();
    }
  }
}
