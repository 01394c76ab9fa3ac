/** Knows for each caller when another one has last used the thread. */
export class RecentWork {
  #last: object | null = null;
  #lastMs = -Infinity;
  /** The end of the last work of any caller except `#last`. */
  #previousMs = -Infinity;

  note(caller: object, nowMs: number): void {
    if (caller !== this.#last) this.#previousMs = this.#lastMs;
    this.#last = caller;
    this.#lastMs = nowMs;
  }

  /** Negative infinity if no other caller has worked. */
  ofOthersMs(caller: object): number {
    return caller === this.#last ? this.#previousMs : this.#lastMs;
  }
}
