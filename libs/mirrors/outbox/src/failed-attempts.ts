import { type DeliveryStatus, isError } from '@env-cli/mirroring';

/** Maximum number of environments whose last failure is kept. */
const failuresMax = 2_000;

export interface LastFailure {
  readonly status: DeliveryStatus;
  /** Number of failed attempts since the last successful one, at any revision. */
  readonly count: number;
  /** `retry`: another attempt follows. `outage`: it was the last attempt, and the target did not work. `final`: it needs an operator. */
  readonly kind: 'retry' | 'outage' | 'final';
}

/** The last failure of each environment of one mirror, until an attempt succeeds. It outlasts updates of the mirror, but not the term. */
export class FailedAttempts {
  /** The oldest failure is first. */
  readonly #failures = new Map<string, LastFailure>();

  of(environment: string): LastFailure | undefined {
    return this.#failures.get(environment);
  }

  add(environment: string, status: DeliveryStatus, kind: LastFailure['kind']): void {
    // Each scan finds a hold by a policy again, which is no further failure.
    const earlierCount = kind === 'retry' || isError(status) ? (this.of(environment)?.count ?? 0) : 0;
    this.#failures.delete(environment);
    this.#failures.set(environment, { status, count: earlierCount + 1, kind });
    if (this.#failures.size > failuresMax) this.#failures.delete(this.#failures.keys().next().value!);
  }

  delete(environment: string): void {
    this.#failures.delete(environment);
  }

  /** The environment that has waited longest is first. */
  environments(kind: LastFailure['kind']): string[] {
    return [...this.#failures].flatMap(([environment, failure]) => (failure.kind === kind ? environment : []));
  }
}
