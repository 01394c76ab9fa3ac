/** Counts running operations. Callers can wait until there are fewer. */
export class InFlight {
  #count = 0;
  #waiting: (() => void)[] = [];

  begin(): void {
    this.#count++;
  }

  end(): void {
    this.#count--;
    for (const wake of this.#waiting.splice(0)) wake();
  }

  /** Resolves once at most `most` operations are running. */
  async atMost(most: number): Promise<void> {
    while (this.#count > most) {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
      });
    }
  }
}
