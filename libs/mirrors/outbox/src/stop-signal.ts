/**
 * A signal that something stops. It replaces `AbortSignal` because Node.js searches all listeners of a signal when one is added
 * or removed, and thousands of calls listen to the end of a term.
 */
export class StopSignal {
  readonly #listeners = new Set<{ callback: (() => void) | null }>();
  #stopped = false;

  get stopped(): boolean {
    return this.#stopped;
  }

  /** Stops, and calls each listener once. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    for (const { callback } of this.#listeners) callback?.();
    this.#listeners.clear();
  }

  /** Calls `callback` at the stop, but not if it has already happened. Returns a function that removes the callback. */
  onStop(callback: () => void): () => void {
    const listener: { callback: (() => void) | null } = { callback };
    if (!this.#stopped) this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      // Earlier tables of the set keep the listener until the next full collection. It must not keep a whole delivery too.
      listener.callback = null;
    };
  }
}
