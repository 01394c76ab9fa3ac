import { setImmediate, setTimeout } from 'node:timers/promises';

import { limits } from '../limits.ts';

/** Runs one step of a conversion. */
export type Step = <T>(work: () => T | Promise<T>) => T | Promise<T>;

/** Leaves half of the thread to other work: large conversions take turns, and pause after each step for as long as it took. */
export class Conversions {
  /** The first one runs. The limit of buffered bodies also limits this queue, so a request leaves it when it ends. */
  readonly #queue = new Set<() => void>();
  /** Only the first conversion of each client is in `#queue`. */
  readonly #byClient = new Map<string, Set<() => void>>();

  run<T>(client: string, bytes: number, signal: AbortSignal, convert: (step: Step) => T | Promise<T>): T | Promise<T> {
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
    const own = this.#byClient.get(client) ?? new Set();
    this.#byClient.set(client, own);
    return this.#inTurn(own, signal, () => this.#inTurn(this.#queue, signal, () => convert(step))).finally(() => {
      if (this.#byClient.get(client)?.size === 0) this.#byClient.delete(client);
    });
  }

  async #inTurn<T>(queue: Set<() => void>, signal: AbortSignal, work: () => T | Promise<T>): Promise<T> {
    signal.throwIfAborted();
    // `env-cli console` runs on Node.js 20, which lacks `Promise.withResolvers`.
    let wake!: () => void;
    const promise = new Promise<void>((resolve) => (wake = () => resolve()));
    signal.addEventListener('abort', wake);
    try {
      if (queue.add(wake).size > 1) await promise;
      signal.throwIfAborted();
      return await work();
    } finally {
      signal.removeEventListener('abort', wake);
      queue.delete(wake);
      const [first] = queue;
      first?.();
    }
  }
}
