import {
  applyDeleteBrake,
  deletesOf,
  isError,
  type Plan,
  renewingIntervalMsOf,
  scanIntervalMsOf,
  statusOfAll,
} from '@env-cli/mirroring';

import { AttemptResults, type FinishedAttempt } from './attempt-results.ts';
import { attemptDelivery } from './attempt.ts';
import { ComparisonQueue } from './comparison-queue.ts';
import { compareWithTarget } from './comparison.ts';
import { DeleteBrake } from './delete-brake.ts';
import { DueRows } from './due-rows.ts';
import { type DeliveryContext, type Job, jobOf, snapshotOf } from './job.ts';
import type { KeyWriteLimiter } from './key-write-limiter.ts';
import { givingWay, hangingStatus, type LiveStatus, pendingAfter, type ScanStatus } from './live-status.ts';
import type { MirrorWorkerOptions } from './mirror-worker-options.ts';
import type { DueRow, MirrorRecord } from './ports.ts';
import { type PendingRetry, RetryQueue } from './retry-queue.ts';
import type { RunProgress } from './run-progress.ts';
import { Scan } from './scan.ts';
import { StopSignal } from './stop-signal.ts';
import { type CallUsage, DeliveryAborted, problemOfError, TargetCalls } from './target-calls.ts';

export interface RepairRequest {
  /** Null: all. */
  readonly environments: readonly string[] | null;
  /** Whether to overwrite drift, whatever the policy of the mirror is. */
  readonly overwrite: boolean;
  /** Called for each object that the mirror deletes meanwhile. */
  readonly onDeleted?: (environment: string, key: string) => void;
}

/** A running delivery. Another one must follow if `seenIndex` is above `deliveredIndex`. */
interface ActiveDelivery {
  /** `enqueuedIndex` of the outbox row that is being delivered; 0 before it is read, or if there is none. */
  deliveredIndex: number;
  /** The highest `enqueuedIndex` of the environment that was seen since the start. Infinity: a delivery was requested without an outbox row. */
  seenIndex: number;
  /** Whether a scan or a user has requested it. */
  readonly isComparison: boolean;
  /** Whether an operator has asked for a retry since the start. */
  isRetried: boolean;
}

/** Delivers the environments of one mirror during one term. Each environment has at most one running delivery. */
export class MirrorWorker {
  readonly #options: MirrorWorkerOptions;
  readonly #stopSignal = new StopSignal();
  readonly #calls: TargetCalls;
  readonly #keyWriteLimiter: KeyWriteLimiter | null;
  readonly #due: DueRows;
  readonly #scan: Scan;
  readonly #brake: DeleteBrake;
  readonly #retries: RetryQueue;
  /** Environments with a running delivery. */
  readonly #active = new Map<string, ActiveDelivery>();
  /** Environments to deliver before the outbox rows: after a retry delay, or at the request of a scan. */
  readonly #ready = new Set<string>();
  readonly #comparisons = new ComparisonQueue();
  /** Comparisons and repairs with a failed attempt, until their last attempt has ended. They have no outbox row. */
  readonly #repairing = new Set<string>();
  readonly #deletionListeners = new Set<NonNullable<RepairRequest['onDeleted']>>();
  /** Environments whose drift a user wants overwritten, until their last attempt has ended. */
  readonly #overwrites = new Set<string>();
  readonly #results: AttemptResults;
  /** Whether deliveries can start. False while calls of the previous leader can be running, and during a stop. */
  #open: boolean;
  /** While this is set, outbox rows wait, because the mirror disappears with its last one. */
  #releasesLeftovers = false;
  readonly #cancels = new Set<() => void>();
  readonly #requests = new Set<Promise<void>>();
  #onIdle: (() => void)[] = [];

  constructor(options: MirrorWorkerOptions) {
    this.#options = options;
    const { provider, host, limits, mirror, source, observer, takeover } = options;
    const reportError = (doing: string) => (error: unknown) => observer.transientError({ mirror, doing, error });
    const stopSignal = this.#stopSignal;
    const rateLimiters = options.rateLimiters.forTarget(provider.limits);
    this.#calls = new TargetCalls(provider.limits, rateLimiters, host, stopSignal);
    const { keyWrites } = provider.limits;
    this.#keyWriteLimiter = keyWrites === undefined ? null : options.rateLimiters.forKeys(mirror.id, keyWrites);
    this.#brake = new DeleteBrake({ context: options, calls: this.#calls, host, pageRows: limits.pageRows });
    this.#retries = new RetryQueue(host, (environment) => this.#makeReady(environment));
    this.#due = new DueRows({
      read: (after) => source.due(mirror.id, after, limits.pageRows),
      pageRows: limits.pageRows,
      host,
      onPage: options.schedule,
      onError: reportError('reading the outbox'),
    });
    this.#scan = new Scan({
      held: (after) => source.held(mirror.id, after, limits.pageRows),
      owned: () => provider.ownedEnvironments(this.#calls),
      compare: (environment) => this.#compareIdle(environment),
      intervalMs: scanIntervalMsOf(mirror.definition, limits.scanIntervalMs),
      limits,
      target: provider.limits,
      host,
      stopSignal,
      onError: reportError('scanning the target'),
    });
    this.#results = new AttemptResults(options, {
      scan: this.#scan,
      comparisons: this.#comparisons,
      retries: this.#retries,
      brake: this.#brake,
      due: this.#due,
      stopSignal,
      isOpen: () => this.#open,
      compare: (environment) => void this.#compareIdle(environment),
      after: (delayMs, callback) => this.#after(delayMs, callback),
    });
    this.#open = !takeover;
    if (mirror.definition.onLeave === 'release') void this.#serve(this.#releaseLeftovers());
    if (!takeover) return;
    // A call of the previous leader can still be running. It must not replace a value that this worker writes.
    this.#after(provider.limits.callMsMax, () => {
      this.#open = true;
      options.schedule();
    });
    this.#scan.scanAfterTakeover({ hadOtherWriter: (mirror.home ?? mirror.takenEpoch ?? mirror.isRestored) !== undefined });
  }

  get mirror(): MirrorRecord {
    return this.#options.mirror;
  }

  /** Number of deliveries that the target allows at the same time. */
  get deliveriesMax(): number {
    return this.#options.provider.limits.deliveriesMax;
  }

  /** Number of environments that wait for another attempt. */
  get waitingCount(): number {
    return this.#retries.size;
  }

  /** The cluster changed. */
  changed(): void {
    this.#due.changed();
  }

  /** The environment to deliver next; null if there is none. */
  next(): string | null {
    const { mirror, provider, limits } = this.#options;
    if (!this.#open || this.#results.stopped !== null || mirror.definition.paused) return null;
    if (this.#active.size >= provider.limits.deliveriesMax) return null;
    for (const environment of this.#ready) {
      this.#ready.delete(environment);
      const active = this.#active.get(environment);
      if (active === undefined) return environment;
      active.seenIndex = Infinity;
    }
    if (this.#releasesLeftovers || this.#retries.size >= limits.waitingMax) return null;
    return this.#due.next((row) => this.#canStart(row))?.environment ?? null;
  }

  /** Makes one attempt to deliver an environment. Never rejects. */
  async begin(environment: string): Promise<void> {
    const { budget, schedule } = this.#options;
    const earlier = this.#retries.take(environment);
    const comparison = this.#comparisons.take(environment);
    if (comparison?.overwrites) this.#overwrites.add(environment);
    const active = { deliveredIndex: 0, seenIndex: 0, isComparison: comparison !== null, isRetried: false };
    this.#active.set(environment, active);
    budget.begin();
    try {
      const done = await this.#attempt(environment, earlier, active);
      if (done !== null && !this.#stopSignal.stopped)
        await this.#results.handle(environment, earlier, active.isRetried ? withRetry(done) : done);
    } catch (error) {
      this.#results.handleError(environment, earlier, error);
    }
    budget.end();
    this.#brake.settled(environment);
    const isOutdated = active.seenIndex > active.deliveredIndex;
    const again = isOutdated && !this.#retries.has(environment);
    // The next pass decides whether the newer row ends the delay.
    if (isOutdated && !again) this.#due.changed();
    this.#active.delete(environment);
    const retry = this.#retries.find(environment)?.waiting;
    if (retry === undefined) this.#overwrites.delete(environment);
    if (retry === undefined || active.deliveredIndex > 0) this.#repairing.delete(environment);
    else if (active.isComparison) this.#repairing.add(environment);
    if (active.isRetried) this.#retries.restart(environment);
    comparison?.end.resolve();
    if (again || this.#comparisons.has(environment)) this.#ready.add(environment);
    if (this.#active.size === 0) for (const onIdle of this.#onIdle.splice(0)) onIdle();
    schedule();
  }

  /**
   * The status of an environment that the replicated state does not contain; null if there is none. `due` is the kind of the
   * outbox row, or null.
   */
  status(environment: string, due: DueRow['kind'] | null): LiveStatus | null {
    if (this.#results.stopped !== null) return { status: this.#results.stopped, attempts: 0, nextAttemptInMs: null };
    const hanging = this.#active.has(environment) ? this.#calls.hanging(environment) : null;
    const failure = this.#options.failures.of(environment);
    const attempts = failure?.count ?? 0;
    if (hanging !== null) return hangingStatus(this.#options, hanging, attempts);
    const retry = this.#retries.find(environment);
    if (retry !== null) return { status: retry.waiting.status, attempts, nextAttemptInMs: retry.leftMs };
    const { holding } = this.#brake;
    if (due === 'withdraw' && holding !== null) return { status: holding, attempts: 1, nextAttemptInMs: null };
    if (due === null) {
      if (this.#repairing.has(environment)) return { status: failure?.status ?? comparing, attempts, nextAttemptInMs: 0 };
      return failure === undefined || failure.kind === 'retry'
        ? null
        : { status: failure.status, attempts, nextAttemptInMs: null };
    }
    if (failure?.kind === 'retry' || (failure !== undefined && isError(failure.status)))
      return pendingAfter(failure.status, attempts, this.mirror.definition);
    return this.#options.priority.givesWay ? givingWay : null;
  }

  /** Ends all waits of one environment or of all (null), because an operator has asked for it. Returns whether any had failed or was running. */
  retry(environment: string | null): boolean {
    const isMeant = (name: string): boolean => environment === null || name === environment;
    const running = [...this.#active].filter(([name]) => isMeant(name));
    const waiting = this.#retries.environments().filter(isMeant);
    this.#calls.retry(environment);
    for (const [, active] of running) active.isRetried = true;
    for (const name of waiting) this.#retries.restart(name);
    const isBraked = this.#brake.holding !== null;
    if (isBraked) this.#results.resumeWithdrawals();
    return isBraked || running.length + waiting.length > 0;
  }

  /** Delivers an environment before the others, because a client waits for it. A retry delay stays. */
  expedite(environment: string): void {
    if (!this.#retries.has(environment)) this.#makeReady(environment);
  }

  /** The calls to the target since this worker started. */
  get usage(): CallUsage {
    return this.#calls.usage;
  }

  /** Number of calls that exceeded their time limit and are still running. */
  get hangingCount(): number {
    return this.#calls.hangingCount;
  }

  /** Plans a delivery of an environment without changing anything; null if nothing is pending. */
  plan(environment: string): Promise<Plan | null> {
    return this.#serve(this.#plan(environment));
  }

  /** Compares environments with the target now. Rejects with {@link DeliveryAborted} if this worker ends first. */
  async repair({ environments, overwrite, onDeleted }: RepairRequest, progress: RunProgress): Promise<void> {
    if (this.mirror.definition.paused) return progress.skipped('the mirror is paused');
    if (!this.#open) progress.advanced(this.#options.provider.limits.callMsMax);
    const stopListening = this.#calls.onSuccess(() => progress.advanced());
    if (onDeleted) this.#deletionListeners.add(onDeleted);
    const compare = (environment: string) => this.#compare(environment, overwrite).then(() => progress.compared());
    await this.#serve(this.#scan.now(environments, { compare, stopSignal: progress.stopSignal })).catch((error: unknown) =>
      progress.skipped(problemOfError(error)),
    );
    stopListening();
    if (onDeleted) this.#deletionListeners.delete(onDeleted);
    if (this.#stopSignal.stopped) throw new DeliveryAborted('the mirror worker ended during a repair');
    if (this.#results.stopped !== null) progress.skipped(this.#results.stopped.reason);
  }

  get scanStatus(): ScanStatus {
    const isComparing = this.#repairing.size === 0 && this.#results.stopped === null;
    const { failure, observedMs } = this.#scan;
    const retryingCount = this.#options.failures.environments('retry').filter((name) => this.#isBusy(name)).length;
    return { repairingCount: this.#repairing.size, retryingCount, failure, observedMs: isComparing ? observedMs : null };
  }

  /** Releases the keys of environments without a row, which a restore or the policy `leave` has left. The scan reports its failure. */
  async #releaseLeftovers(): Promise<void> {
    const options = this.#options;
    const compare = async (environment: string): Promise<void> => {
      const [read] = await Promise.allSettled([snapshotOf(options, environment)]);
      if (read.status === 'rejected' || (read.value.due ?? read.value.held) === null) await this.#compare(environment, false);
    };
    this.#releasesLeftovers = true;
    await Promise.allSettled([this.#scan.now(null, { compare, stopSignal: this.#stopSignal })]);
    this.#releasesLeftovers = false;
    options.schedule();
  }

  /** Keeps the provider open until the request of a user has ended. */
  #serve<T>(request: Promise<T>): Promise<T> {
    const end = Promise.allSettled([request]).then(() => void this.#requests.delete(end));
    this.#requests.add(end);
    return request;
  }

  /** Starts nothing more. Resolves when running deliveries have ended. */
  async drain(): Promise<void> {
    this.#open = false;
    for (const cancel of this.#cancels) cancel();
    if (this.#active.size > 0) await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  /** Aborts running deliveries. Resolves when the last call has ended and the provider is closed. */
  async end(): Promise<void> {
    this.#stopSignal.stop();
    this.#due.end();
    this.#retries.clear();
    this.#comparisons.clear();
    await Promise.all([this.#scan.end(), this.drain(), ...this.#requests]);
    await this.#options.provider.close();
  }

  async #plan(environment: string): Promise<Plan | null> {
    const job = await jobOf(this.#options, environment);
    if (job === null) return null;
    const { planned } = await compareWithTarget(this.#options, environment, job, this.#calls);
    if (planned.kind !== 'plan') return planned;
    const deletes = deletesOf(planned.items);
    if (deletes === 0) return planned;
    return { kind: 'plan', items: applyDeleteBrake(planned.items, await this.#brake.portFor(environment, job).counts(deletes)) };
  }

  #canStart(row: DueRow): boolean {
    const active = this.#active.get(row.environment);
    if (active !== undefined) {
      active.seenIndex = Math.max(active.seenIndex, row.enqueuedIndex);
      return false;
    }
    const waiting = this.#retries.find(row.environment)?.waiting ?? null;
    if (waiting !== null && (waiting.endsWithWrite !== true || row.revision <= waiting.revision)) return false;
    return row.kind !== 'withdraw' || this.#brake.holding === null;
  }

  /** Null if nothing was pending. The result contains no values. */
  async #attempt(environment: string, earlier: PendingRetry | null, active: ActiveDelivery): Promise<FinishedAttempt | null> {
    const { budget, failures, host, limits, record, schedule } = this.#options;
    let job: Job | null = null;
    try {
      job = await jobOf(this.#options, environment);
    } finally {
      budget.read(job?.valueBytes ?? 0);
      // The slot for reading an environment is free again.
      schedule();
    }
    // The row was seen while its report was in progress. It no longer exists, so nothing is pending.
    const isRequested = earlier !== null || active.isComparison;
    if (job === null) {
      if (isRequested) failures.delete(environment);
      if (active.isComparison) await this.#recordIfAbandoned(environment);
      return null;
    }
    if (job.cause !== 'due' && !isRequested) {
      budget.release(job.valueBytes);
      return null;
    }
    const begunMs = host.nowMs();
    const { cause, kind, revision, enqueuedIndex, failedBefore } = job;
    active.deliveredIndex = enqueuedIndex;
    // A dead letter of an outage gets single attempts, which show when the target is back.
    const first = cause === 'compare' && failures.of(environment)?.kind === 'outage' ? limits.retry.attemptsMax : 1;
    const attempts = earlier?.revision === revision ? earlier.attempts + 1 : first;
    const attempt = { number: attempts, random: host.random(), policy: limits.retry };
    try {
      const calls = this.#calls.forAttempt(environment, attempts);
      const run = {
        calls,
        brake: this.#brake.portFor(environment, job),
        keyWriteLimiter: this.#keyWriteLimiter,
        attempt,
        record,
      };
      const context = this.#overwrites.has(environment) ? overwriting(this.#options) : this.#options;
      const attempted = await attemptDelivery(context, environment, job, run);
      for (const listener of this.#deletionListeners) for (const key of attempted.deletedKeys ?? []) listener(environment, key);
      // Versions keep their validity after the option is removed.
      this.#scan.limitInterval(renewingIntervalMsOf(attempted.renewedValidityMs ?? Infinity));
      return {
        job: { cause, kind, revision, enqueuedIndex, failedBefore, hasSecrets: job.hasSecrets, secretOrigins: job.secretOrigins },
        attempted,
        attempts,
        calls: calls.counts,
        elapsedMs: host.nowMs() - begunMs,
      };
    } finally {
      budget.release(job.valueBytes);
    }
  }

  /** Only a scan finds the objects that a move left below feature level 5. The next scan repeats a failed proposal. */
  async #recordIfAbandoned(environment: string): Promise<void> {
    const { isUnrecorded } = await snapshotOf(this.#options, environment);
    if (isUnrecorded) await this.#options.record({ kind: 'abandon', environment });
  }

  async #compareIdle(environment: string): Promise<void> {
    if (!this.#isBusy(environment)) await this.#compare(environment, false);
  }

  #isBusy(environment: string): boolean {
    return this.#active.has(environment) || this.#retries.has(environment);
  }

  async #compare(environment: string, overwrites: boolean): Promise<void> {
    if (this.#stopSignal.stopped || this.#results.stopped !== null) return;
    const end = this.#comparisons.request(environment, overwrites);
    this.#makeReady(environment);
    await end;
  }

  #makeReady(environment: string): void {
    this.#ready.add(environment);
    this.#options.schedule();
  }

  #after(delayMs: number, callback: () => void): void {
    const cancel = this.#options.host.after(delayMs, () => {
      this.#cancels.delete(cancel);
      callback();
    });
    this.#cancels.add(cancel);
  }
}

const comparing = statusOfAll('PENDING', 'the comparison with the target continues');

/** The cause of a failure can have been fixed after the attempt began. */
function withRetry(done: FinishedAttempt): FinishedAttempt {
  const { outcome, isBraked } = done.attempted;
  if (outcome.kind !== 'failed' || isBraked) return done;
  return { ...done, attempted: { ...done.attempted, outcome: { kind: 'retry', afterMs: 0, status: outcome.status } } };
}

function overwriting(context: DeliveryContext): DeliveryContext {
  const { mirror } = context;
  return { ...context, isForced: true, mirror: { ...mirror, definition: { ...mirror.definition, onDrift: 'overwrite' } } };
}
