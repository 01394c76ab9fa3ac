import { setImmediate, setTimeout } from 'node:timers/promises';

import { limits } from '../limits.ts';

/** Runs one step of a conversion. */
export type Step = <T>(work: () => T | Promise<T>) => T | Promise<T>;

/** Leaves half of the thread to other work: large conversions take turns, and pause after each step for as long as it took. */
export class Conversions {
  /** The first one runs. The limit of buffered bodies also limits this queue, so a request leaves it when it ends. */
  readonly #queue = new Set<() => void>();

  run<T>(bytes: number, signal: AbortSignal, convert: (step: Step) => T | Promise<T>): T | Promise<T> {
    if (bytes <= limits.promptBytesMax) return convert((work) => work());
    const step: Step = async (work) => {
      signal.throwIfAborted();
      const startMs = performance.now();
      try {
        return await work();
      } finally {
        // The next turn counts too: the handler of a call that the step has started reads the state in it.
        await setImmediate();
        await setImmediate();
        await setTimeout(performance.now() - startMs);
      }
    };
    return this.#inTurn(signal, () => convert(step));
  }

  async #inTurn<T>(signal: AbortSignal, work: () => T | Promise<T>): Promise<T> {
    signal.throwIfAborted();
    // `env-cli console` runs on Node.js 20, which lacks `Promise.withResolvers`.
    let wake!: () => void;
    const promise = new Promise<void>((resolve) => (wake = () => resolve()));
    signal.addEventListener('abort', wake);
    try {
      if (this.#queue.add(wake).size > 1) await promise;
      signal.throwIfAborted();
      return await work();
    } finally {
      signal.removeEventListener('abort', wake);
      this.#queue.delete(wake);
      const [first] = this.#queue;
      first?.();
    }
  }
}
