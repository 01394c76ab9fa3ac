import { deferred } from '../../calls/deferred.ts';

/** Runs the writes of one file one after another. A newer write replaces one that is still waiting. */
export class WriteQueue {
  #next: { readonly write: () => Promise<void>; readonly done: ReturnType<typeof deferred<void>> } | null = null;
  #pending: Promise<void> | null = null;

  /** Resolves when the writes requested so far have ended. Null if they have. */
  get pending(): Promise<void> | null {
    return this.#pending;
  }

  /** `write` must not reject. */
  add(write: () => Promise<void>): void {
    const isIdle = this.#pending === null;
    this.#next = { write, done: this.#next?.done ?? deferred<void>() };
    this.#pending = this.#next.done.promise;
    if (isIdle) void this.#run();
  }

  async flush(): Promise<void> {
    while (this.#pending !== null) await this.#pending;
  }

  async #run(): Promise<void> {
    for (let work = this.#next; work !== null; work = this.#next) {
      this.#next = null;
      await work.write();
      work.done.resolve();
    }
    this.#pending = null;
  }
}
