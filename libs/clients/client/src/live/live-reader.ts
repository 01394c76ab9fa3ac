import type { LiveChange } from './live-options.ts';

/**
 * One consumer of changes. A slow consumer receives only the newest change, with the names of all variables that changed in the
 * meantime. The reader therefore never stores more than one change.
 */
export class LiveReader<T> implements AsyncIterableIterator<LiveChange<T>> {
  readonly #onReturn: (reader: LiveReader<T>) => void;
  #pending: LiveChange<T> | null = null;
  readonly #changedNames = new Set<string>();
  readonly #waiting: ((result: IteratorResult<LiveChange<T>>) => void)[] = [];
  #ended = false;

  constructor(onReturn: (reader: LiveReader<T>) => void) {
    this.#onReturn = onReturn;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<LiveChange<T>>> {
    const pending = this.#takePending();
    if (pending !== null) return Promise.resolve({ done: false, value: pending });
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
    });
  }

  return(): Promise<IteratorResult<LiveChange<T>>> {
    this.#pending = null;
    this.#onReturn(this);
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }

  push(change: LiveChange<T>): void {
    if (this.#ended) return;
    if (change.kind === 'values') for (const name of change.changed) this.#changedNames.add(name);
    this.#pending = change;
    const reader = this.#waiting.shift();
    if (reader !== undefined) reader({ done: false, value: this.#takePending()! });
  }

  /** Ends the reader. The pending change can still be read. */
  end(): void {
    this.#ended = true;
    for (const reader of this.#waiting.splice(0)) reader({ done: true, value: undefined });
  }

  #takePending(): LiveChange<T> | null {
    const change = this.#pending;
    this.#pending = null;
    if (change?.kind !== 'values') return change;
    const changed = [...this.#changedNames].toSorted();
    this.#changedNames.clear();
    return { ...change, changed };
  }
}
