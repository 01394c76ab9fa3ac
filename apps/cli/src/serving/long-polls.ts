/** Half of the connections of a listener, so that waiting requests never block others. */
export const pollsMax = 512;

/** The requests that wait for a change of their environment. */
export class LongPolls {
  /** The name that each request waits for, by the function that wakes it. */
  readonly #waiting = new Map<() => void, string>();

  get isFull(): boolean {
    return this.#waiting.size >= pollsMax;
  }

  /** Rises with each wake. A request that has seen another count must look again before it waits. */
  count = 0;

  /** Resolves when the environment may have changed, after `waitMs`, or when the client has left. */
  wait(name: string, waitMs: number, left: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        left?.removeEventListener('abort', end);
        this.#waiting.delete(end);
        resolve();
      };
      const timer = setTimeout(end, waitMs).unref();
      left?.addEventListener('abort', end);
      this.#waiting.set(end, name);
    });
  }

  /** Without names, wakes all requests. */
  wake(names: readonly string[] = []): void {
    const changed = new Set(names);
    this.count++;
    for (const [end, name] of this.#waiting) if (changed.size === 0 || changed.has(name)) end();
  }
}
