import type { DeliveryStatus } from '@env-cli/mirroring';

import type { Host } from './ports.ts';

/** An environment between two attempts. */
export interface PendingRetry {
  /** The revision of the last attempt, and the number of attempts at it. */
  readonly revision: number;
  readonly attempts: number;
  readonly status: DeliveryStatus;
  /** The fewest steps that an attempt at the revision had to make. Absent: none has read the target. */
  readonly plannedSteps?: number | undefined;
  /** Whether a newer revision ends the delay. Defaults to false. */
  readonly endsWithWrite?: boolean;
}

/** The environments that wait for another attempt. */
export class RetryQueue {
  readonly #host: Host;
  readonly #onReady: (environment: string) => void;
  readonly #waiting = new Map<string, PendingRetry & { readonly retryAtMs: number; readonly cancel: () => void }>();

  constructor(host: Host, onReady: (environment: string) => void) {
    this.#host = host;
    this.#onReady = onReady;
  }

  get size(): number {
    return this.#waiting.size;
  }

  has(environment: string): boolean {
    return this.#waiting.has(environment);
  }

  environments(): string[] {
    return [...this.#waiting.keys()];
  }

  /** Ends the delay of an environment, and gives it all attempts again. */
  restart(environment: string): void {
    const waiting = this.take(environment);
    if (waiting === null) return;
    this.#waiting.set(environment, { ...waiting, attempts: 0, retryAtMs: this.#host.nowMs(), cancel: () => undefined });
    this.#onReady(environment);
  }

  add(environment: string, waiting: PendingRetry, delayMs: number): void {
    this.take(environment);
    const cancel = this.#host.after(delayMs, () => this.#onReady(environment));
    this.#waiting.set(environment, { ...waiting, retryAtMs: this.#host.nowMs() + delayMs, cancel });
  }

  /** Removes and returns an environment. */
  take(environment: string): PendingRetry | null {
    const waiting = this.#waiting.get(environment);
    this.#waiting.delete(environment);
    waiting?.cancel();
    return waiting ?? null;
  }

  /** An environment with its remaining delay; null if it does not wait. */
  find(environment: string): { readonly waiting: PendingRetry; readonly leftMs: number } | null {
    const waiting = this.#waiting.get(environment);
    return waiting === undefined ? null : { waiting, leftMs: Math.max(0, waiting.retryAtMs - this.#host.nowMs()) };
  }

  clear(): void {
    for (const { cancel } of this.#waiting.values()) cancel();
    this.#waiting.clear();
  }
}
