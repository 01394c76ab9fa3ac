/** Failed proofs from one address within a second. */
export const failuresPerSecondMax = 20;

/** Limits failed proofs by the address of the client, so that guesses and floods cost little. */
export class FailureLimit {
  readonly #perSecondMax: number;
  readonly #failures = new Map<string, number>();
  #second = 0;

  constructor(perSecondMax: number) {
    this.#perSecondMax = perSecondMax;
  }

  isReached(address: string, nowMs: number): boolean {
    this.#enter(nowMs);
    return (this.#failures.get(address) ?? 0) >= this.#perSecondMax;
  }

  count(address: string, nowMs: number): void {
    this.#enter(nowMs);
    this.#failures.set(address, (this.#failures.get(address) ?? 0) + 1);
  }

  #enter(nowMs: number): void {
    const second = Math.floor(nowMs / 1_000);
    if (second === this.#second) return;
    this.#second = second;
    this.#failures.clear();
  }
}
