/** A requested comparison of one environment with the target. */
interface QueuedComparison {
  /** Whether it overwrites drift, whatever the policy of the mirror is. */
  overwrites: boolean;
  readonly end: PromiseWithResolvers<void>;
}

/** The comparisons that have not started. A running delivery cannot serve a request, because it may have read the target already. */
export class ComparisonQueue {
  readonly #waiting = new Map<string, QueuedComparison>();

  /** Resolves after one attempt. Requests for the same environment share it. */
  request(environment: string, overwrites: boolean): Promise<void> {
    const comparison = this.#waiting.get(environment) ?? { overwrites, end: Promise.withResolvers<void>() };
    comparison.overwrites ||= overwrites;
    this.#waiting.set(environment, comparison);
    return comparison.end.promise;
  }

  has(environment: string): boolean {
    return this.#waiting.has(environment);
  }

  /** The caller must resolve `end`. */
  take(environment: string): QueuedComparison | null {
    const comparison = this.#waiting.get(environment) ?? null;
    this.#waiting.delete(environment);
    return comparison;
  }

  /** Ends all requests without an attempt. */
  clear(): void {
    for (const { end } of this.#waiting.values()) end.resolve();
    this.#waiting.clear();
  }
}
