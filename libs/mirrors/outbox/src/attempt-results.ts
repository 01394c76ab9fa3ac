import { type DeliveryStatus, type Outcome, statusOfAll } from '@env-cli/mirroring';
import { BrokenInvariant } from '@env-cli/support';

import type { AttemptResult } from './attempt.ts';
import type { ComparisonQueue } from './comparison-queue.ts';
import type { DeleteBrake } from './delete-brake.ts';
import type { DueRows } from './due-rows.ts';
import { SourceUnavailable } from './job.ts';
import type { MirrorWorkerOptions } from './mirror-worker-options.ts';
import type { AttemptEvent } from './ports.ts';
import { type JobSummary, reportOf } from './report-queue.ts';
import type { PendingRetry, RetryQueue } from './retry-queue.ts';
import type { Scan } from './scan.ts';
import type { StopSignal } from './stop-signal.ts';
import { DeliveryAborted, nameOf } from './target-calls.ts';

/** Delay after a failed read of the replicated state or a failed report, in milliseconds. */
const retryWaitMs = 1_000;

/** Delay before withdrawals are checked again after the delete brake stopped them, in milliseconds. */
const brakeHoldMs = 60_000;

export interface FinishedAttempt {
  readonly job: JobSummary;
  readonly attempted: AttemptResult;
  /** Number of attempts at this revision, including this one. */
  readonly attempts: number;
  /** Number of calls to the target, by meter. */
  readonly calls: ReadonlyMap<string, number>;
  readonly elapsedMs: number;
}

/** The parts of a mirror worker that the result of an attempt can change. */
interface WorkerParts {
  readonly scan: Scan;
  readonly comparisons: ComparisonQueue;
  readonly retries: RetryQueue;
  readonly brake: DeleteBrake;
  readonly due: DueRows;
  readonly stopSignal: StopSignal;
  /** Whether deliveries can start. */
  readonly isOpen: () => boolean;
  /** Requests one attempt for an environment without an outbox row. */
  readonly compare: (environment: string) => void;
  /** Sets a timer that ends with the worker. */
  readonly after: (delayMs: number, callback: () => void) => void;
}

/** Decides what follows each attempt of a mirror: a report to the cluster, a retry, a pause of withdrawals, or a stop. */
export class AttemptResults {
  readonly #options: MirrorWorkerOptions;
  readonly #worker: WorkerParts;
  #stopped: DeliveryStatus | null = null;
  #lastAlarm = '';
  #awaitsRecovery = false;

  constructor(options: MirrorWorkerOptions, worker: WorkerParts) {
    this.#options = options;
    this.#worker = worker;
    this.#awaitRecovery();
  }

  /** The reason why the mirror must make no further call; null if it can go on. */
  get stopped(): DeliveryStatus | null {
    return this.#stopped;
  }

  /** `waited` is the entry of the retry queue that the attempt has followed. */
  async handle(environment: string, waited: PendingRetry | null, done: FinishedAttempt): Promise<void> {
    const { mirror, observer, reports, hash, failures } = this.#options;
    const lastFailure = failures.of(environment);
    const earlier = lastFailure?.kind === 'retry' ? undefined : lastFailure?.status;
    this.#remember(environment, done.attempted);
    this.#observe(environment, done);
    const { job, attempted, attempts } = done;
    const { outcome } = attempted;
    const { revision } = job;
    // The withdrawal of the earlier environment has less to delete now.
    if (attempted.isTakingOver && attempted.steps > 0) this.resumeWithdrawals();
    switch (outcome.kind) {
      case 'done':
        if (job.kind === 'deliver') this.#worker.scan.delivered(environment);
        // The cluster already has this result.
        if (job.cause !== 'due' && !job.failedBefore) return;
        break;
      case 'retry': {
        const { status, afterMs, isThrottled } = outcome;
        // A delay because of the write rate or a rollout is not a failed attempt.
        if (attempted.isDelayed)
          return this.#retryLater(environment, { revision, attempts: attempts - 1, status, endsWithWrite: true }, afterMs);
        const progress = progressOf(waited?.revision === revision ? waited.plannedSteps : undefined, done);
        return this.#retryLater(environment, { revision, status, endsWithWrite: !isThrottled, ...progress }, afterMs);
      }
      case 'failed':
        // The outbox row stays and counts as a pending withdrawal. If the operator allows the deletions, all withdrawals
        // continue.
        if (attempted.isBraked && job.kind === 'withdraw') return this.#pauseWithdrawals(outcome.status);
        // A leftover that needs a person gets a row, so that the status and `doctor` name it.
        if (job.cause === 'leftover' && !attempted.needsPerson) return;
        // Beside a kept key, waits take each variable that the report does not name for delivered.
        if (
          job.cause === 'compare' &&
          job.failedBefore &&
          (!attempted.needsPerson || namesOf(earlier) === namesOf(outcome.status))
        )
          return;
        break;
      case 'stop':
        if (this.#stopped === null) void this.#recordFence(outcome.epoch);
        this.#stopped = outcome.status;
        this.#worker.comparisons.clear();
        return observer.alarm({ mirror, reason: outcome.status.reason });
    }
    const report = reportOf({ mirror: mirror.id, environment, job, attempted, hash, choice: mirror.definition.variables });
    if (await reports.add(report)) return;
    // The next attempt finds the target up to date and sends the report again.
    this.#retryLater(environment, { revision, attempts: attempts - 1, status: report.status }, retryWaitMs);
  }

  handleError(environment: string, earlier: PendingRetry | null, error: unknown): void {
    const { mirror, observer, onBroken, limits } = this.#options;
    if (error instanceof BrokenInvariant) return onBroken(error);
    if (error instanceof DeliveryAborted || this.#worker.stopSignal.stopped) return;
    observer.transientError({ mirror, doing: `delivering ${environment}`, error });
    const { revision, attempts } = earlier ?? { revision: 0, attempts: 0 };
    if (error instanceof SourceUnavailable) {
      const status = statusOfAll('PENDING', 'the replicated state could not be read');
      return this.#retryLater(environment, { revision, attempts, status }, retryWaitMs);
    }
    // A fault in env-cli does not cause a dead letter, because a later version can fix it, and the delivery must then succeed
    // without an operator.
    const status = statusOfAll('INTERNAL_ERROR', `the delivery failed: ${nameOf(error)}`);
    this.#options.failures.add(environment, status, 'retry');
    this.#retryLater(environment, { revision, attempts, status }, limits.retry.waitMaxMs);
  }

  /** Lets the delete brake check the withdrawals that it holds again. */
  resumeWithdrawals(): void {
    this.#worker.brake.holding = null;
    this.#worker.due.changed();
    this.#options.schedule();
  }

  #remember(environment: string, { outcome, isDelayed }: AttemptResult): void {
    const { failures } = this.#options;
    const wasDown = failures.of(environment)?.kind === 'outage';
    if (outcome.kind === 'failed') failures.add(environment, outcome.status, outcome.isOutage ? 'outage' : 'final');
    else if (outcome.kind === 'retry' && !isDelayed && outcome.status.state !== 'PENDING')
      failures.add(environment, outcome.status, 'retry');
    else failures.delete(environment);
    if (outcome.kind === 'failed' && outcome.isOutage) this.#awaitRecovery();
    else if (wasDown) for (const other of failures.environments('outage')) this.#worker.compare(other);
  }

  /** Tries one dead letter of an outage after each delay. When the target responds to it, the others follow. */
  #awaitRecovery(): void {
    const { failures, limits } = this.#options;
    if (this.#awaitsRecovery || this.#worker.stopSignal.stopped || failures.environments('outage').length === 0) return;
    this.#awaitsRecovery = true;
    this.#worker.after(limits.retry.waitMaxMs, () => {
      this.#awaitsRecovery = false;
      const [environment] = failures.environments('outage');
      if (environment !== undefined) this.#worker.compare(environment);
      this.#awaitRecovery();
    });
  }

  async #recordFence(epoch: number): Promise<void> {
    if ((await this.#options.record({ kind: 'fence', epoch })) || !this.#worker.isOpen()) return;
    this.#worker.after(retryWaitMs, () => void this.#recordFence(epoch));
  }

  #observe(environment: string, { job, attempted, attempts, calls, elapsedMs }: FinishedAttempt): void {
    const { mirror, observer } = this.#options;
    const { outcome, steps, drift } = attempted;
    // A comparison without differences is not reported.
    if (job.cause !== 'due' && outcome.kind === 'done' && steps === 0 && !job.failedBefore) return;
    const { status } = outcome;
    const { revision, hasSecrets, secretOrigins } = job;
    const result = { outcome: eventOf(outcome, job), status, attempts, steps, drift, hasSecrets, secretOrigins, elapsedMs };
    observer.attempted({ mirror, environment, revision, ...result, ...((job.cause === 'due' || steps > 0) && { calls }) });
  }

  #retryLater(environment: string, waiting: PendingRetry, delayMs: number): void {
    if (!this.#worker.stopSignal.stopped) this.#worker.retries.add(environment, waiting, delayMs);
  }

  #pauseWithdrawals(status: DeliveryStatus): void {
    const { mirror, observer } = this.#options;
    if (this.#worker.brake.holding !== null) return;
    this.#worker.brake.holding = status;
    // The brake is checked every minute. An unchanged reason raises no second alarm.
    if (status.reason !== this.#lastAlarm) observer.alarm({ mirror, reason: status.reason });
    this.#lastAlarm = status.reason;
    this.#worker.after(brakeHoldMs, () => this.resumeWithdrawals());
  }
}

/** An attempt that finds less to do than all earlier ones shows that they have worked in part. The attempts then count from the start. */
function progressOf(
  fewestSteps: number | undefined,
  { attempts, attempted: { plannedSteps = fewestSteps } }: FinishedAttempt,
): Pick<PendingRetry, 'attempts' | 'plannedSteps'> {
  if (fewestSteps === undefined || plannedSteps === undefined) return { attempts, plannedSteps };
  return plannedSteps < fewestSteps ? { attempts: 0, plannedSteps } : { attempts, plannedSteps: fewestSteps };
}

function namesOf(status: DeliveryStatus | undefined): string | undefined {
  return status?.variables.map(({ variable }) => variable).join();
}

function eventOf(outcome: Outcome, job: JobSummary): AttemptEvent['outcome'] {
  if (outcome.kind === 'done') return job.kind === 'deliver' ? 'delivered' : 'withdrawn';
  return outcome.kind === 'stop' ? 'stopped' : outcome.kind;
}
