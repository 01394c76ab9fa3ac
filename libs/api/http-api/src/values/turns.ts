const requestsPerTurn = 16;

/** One change can end thousands of waits. Only a few of them continue in each turn of the event loop, so that other calls run between. */
export class Turns {
  /** The limit of open requests also limits this list. */
  readonly #waiting: (() => void)[] = [];

  next(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#waiting.push(resolve) === 1) this.#schedule();
    });
  }

  #schedule(): void {
    setTimeout(() => {
      for (const resolve of this.#waiting.splice(0, requestsPerTurn)) resolve();
      if (this.#waiting.length > 0) this.#schedule();
    });
  }
}
