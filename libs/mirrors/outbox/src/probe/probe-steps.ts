import type { Failure } from '@env-cli/mirroring';

import type { Host } from '../ports.ts';
import { TargetDenial, TargetError, type WriteCalls } from '../provider.ts';
import { DeliveryAborted } from '../target-calls.ts';
import type { ProbeAction, ProbeStep } from './probe-report.ts';

export type ProbeHost = Pick<Host, 'after' | 'random'>;

/** Attempts of a step. Some stores show a write only after a moment. */
const attemptsMax = 4;
/** The delay before the second attempt. It doubles with each further one. */
const firstDelayMs = 500;

/** Whether the target has rejected a call, so that it changed nothing and another attempt is useless. */
export function isRejection(failure: Failure): boolean {
  return failure.permission !== undefined || failure.class === 'refused';
}

/** The failure of a call. Throws other errors again. */
export function failureOf(error: unknown): Failure {
  if (error instanceof TargetError) return error.failure;
  if (!(error instanceof DeliveryAborted)) throw error;
  return { class: 'timed-out', message: 'the test reached its time limit, or the member stops', retryAfterMs: null };
}

/** Runs the steps of a test one after the other, and records their results. */
export class ProbeSteps {
  readonly results: ProbeStep[] = [];
  /** The calls for the steps. They also notice denials that a provider tolerates. */
  readonly calls: WriteCalls;
  /** Number of calls from the first write on. */
  callsSinceWrite = 0;
  readonly #host: ProbeHost;
  readonly #denied = new Set<string>();

  constructor(calls: WriteCalls, host: ProbeHost) {
    this.#host = host;
    this.calls = {
      read: (call, meter) => this.#watch(calls.read(call, meter), false),
      write: (call, meter) => this.#watch(calls.write(call, meter), true),
    };
  }

  /** `work` must be safe to repeat. Returns null if it succeeded. */
  async run(action: ProbeAction, work: () => Promise<unknown>, note = ''): Promise<Failure | null> {
    this.#denied.clear();
    const failure = await this.#attempts(work);
    if (failure?.permission !== undefined) this.#denied.add(failure.permission);
    const missingPermissions = [...this.#denied];
    const detail = failure?.message ?? (note || (this.#denied.size > 0 ? 'deliveries work without this permission' : ''));
    this.results.push({ action, result: failure === null ? 'ok' : 'failed', missingPermissions, detail });
    return failure;
  }

  /** Adds a detail to the step that has just succeeded. */
  note(detail: string): void {
    this.results.push({ ...this.results.pop()!, detail });
  }

  /** Replaces the result if the step has just run, but proved nothing. */
  skip(action: ProbeAction, detail: string): void {
    if (this.results.at(-1)?.action === action) this.results.pop();
    this.results.push({ action, result: 'not-checked', missingPermissions: [], detail });
  }

  async #attempts(work: () => Promise<unknown>): Promise<Failure | null> {
    for (let attempt = 1; ; attempt++) {
      const failure = await work().then(() => null, failureOf);
      if (failure === null || isRejection(failure) || failure.class === 'internal') return failure;
      // More calls without a response would use up the time for the removal of the probe.
      if (failure.class === 'timed-out' || attempt === attemptsMax) return failure;
      await new Promise<void>((resolve) => void this.#host.after(firstDelayMs * 2 ** (attempt - 1), resolve));
    }
  }

  async #watch<T>(call: Promise<T>, isWrite: boolean): Promise<T> {
    if (isWrite || this.callsSinceWrite > 0) this.callsSinceWrite++;
    try {
      return await call;
    } catch (error) {
      if (error instanceof TargetDenial && !error.isExplicit) this.#denied.add(error.permission);
      throw error;
    }
  }
}
