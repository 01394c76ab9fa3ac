import { setImmediate, setTimeout } from 'node:timers/promises';

import { limits } from '../limits.ts';

/** Runs one step of a conversion. */
export type Step = <T>(work: () => T | Promise<T>) => T | Promise<T>;

/** Leaves half of the thread to other work: large conversions take turns, and pause after each step for as long as it took. */
export class Conversions {
  /** The limit of buffered bodies also limits this chain. */
  #last: Promise<unknown> = Promise.resolve();

  run<T>(bytes: number, signal: AbortSignal, convert: (step: Step) => T | Promise<T>): T | Promise<T> {
    if (bytes <= limits.promptBytesMax) return convert((work) => work());
    const step: Step = async (work) => {
      signal.throwIfAborted();
      const startMs = performance.now();
      try {
        return await work();
      } finally {
        // The rest of this turn counts too: it contains the handler of a call that the step has started.
        await setImmediate();
        await setTimeout(performance.now() - startMs);
      }
    };
    const result = this.#last.then(() => convert(step));
    this.#last = result.then(ignore, ignore);
    return result;
  }
}

function ignore(): void {}
