import { type CustodyChange, type DeliveryStatus, statusOfAll } from '@env-cli/mirroring';
import type { BrokenInvariant } from '@env-cli/support';

import { Budget } from './budget.ts';
import { openDeliveryContext } from './delivery-context.ts';
import { FailedAttempts } from './failed-attempts.ts';
import { MirrorWorker } from './mirror-worker.ts';
import type { OutboxWorkerOptions } from './worker-options.ts';
import type { MirrorRecord, OutboxObserver } from './ports.ts';
import type { RateLimiters } from './rate-limiters.ts';
import { TargetError } from './provider.ts';
import { WritePriority } from './write-priority.ts';
import { ReportQueue } from './report-queue.ts';

/** Minimum time between two reads of the mirror definitions, in milliseconds. */
const mirrorsSpacingMs = 250;
/** Milliseconds before a cluster without mirrors reads the definitions again. Each write would otherwise cause a read. */
const firstMirrorDelayMs = 25;

/** Delay after a failed read, in milliseconds. */
const retryWaitMs = 1_000;

/** The mirror workers of one term in which this member leads. They share slots, memory and rate limits. */
export class MirrorLeadership {
  readonly #options: OutboxWorkerOptions;
  readonly #onBroken: (error: BrokenInvariant) => void;
  readonly #observer: OutboxObserver;
  readonly #reports: ReportQueue;
  readonly #budget: Budget;
  readonly #priority: WritePriority;
  readonly #rateLimiters: RateLimiters;
  readonly #workers = new Map<number, MirrorWorker>();
  readonly #failures = new Map<number, FailedAttempts>();
  /** The mirrors whose target an operator took back, until their next worker starts. */
  readonly #takenBack = new Set<number>();
  /** Mirrors without a worker: their target could not be opened, or their owner lacks a right. */
  readonly #openFailures = new Map<number, { readonly mirror: MirrorRecord; readonly status: DeliveryStatus }>();
  /** Mirror workers of this and earlier terms that are stopping, until their last call has ended. */
  readonly #stopping: Map<number, Promise<void>>;
  #state: 'open' | 'draining' | 'over' = 'open';
  #isFirstRead = true;
  #isReading = false;
  #changed = false;
  #cancelRead: (() => void) | null = null;
  #isStarting = false;
  #startAgain = false;
  /** The position of the next mirror worker in the round-robin order. */
  #nextWorker = 0;

  constructor(
    options: OutboxWorkerOptions,
    leadership: {
      readonly term: number;
      readonly stopping: Map<number, Promise<void>>;
      readonly rateLimiters: RateLimiters;
      readonly onBroken: (error: BrokenInvariant) => void;
    },
  ) {
    this.#options = options;
    this.#onBroken = leadership.onBroken;
    this.#stopping = leadership.stopping;
    this.#budget = new Budget(options.limits);
    this.#rateLimiters = leadership.rateLimiters;
    const { observer } = options;
    this.#observer = {
      attempted: (event) => observer.attempted(event),
      alarm: (event) => observer.alarm(event),
      // The next leader continues interrupted work, so errors after the end of leadership are not reported.
      transientError: (event) => {
        if (this.#state === 'open') observer.transientError(event);
      },
    };
    const onFailure = (error: unknown) => this.#observer.transientError({ mirror: null, doing: 'reporting deliveries', error });
    this.#reports = new ReportQueue({
      sink: options.reports,
      term: leadership.term,
      batchMax: options.limits.reportsPerProposal,
      host: options.host,
      onFailure,
    });
    this.#priority = new WritePriority({
      host: options.host,
      cpuShare: options.limits.cpuShareGivingWay,
      onFree: () => this.#startDeliveries(),
    });
    this.changed();
  }

  /** Whether mirrors give way to writes of clients now. */
  get givesWay(): boolean {
    return this.#priority.givesWay;
  }

  get deliveries(): number {
    return this.#budget.deliveries;
  }

  get deliveriesMax(): number {
    return [...this.#workers.values()].reduce((sum, worker) => sum + worker.deliveriesMax, 0);
  }

  get valueBytes(): number {
    return this.#budget.valueBytes;
  }

  get waiting(): number {
    let waiting = 0;
    for (const worker of this.#workers.values()) waiting += worker.waitingCount;
    return waiting;
  }

  get callsHanging(): number {
    let hanging = 0;
    for (const worker of this.#workers.values()) hanging += worker.hangingCount;
    return hanging;
  }

  /** The cluster changed: there can be new outbox rows and new definitions. */
  changed(): void {
    if (this.#state !== 'open') return;
    this.#changed = true;
    this.#scheduleRead(this.#mayHaveMirrors ? 0 : firstMirrorDelayMs);
    for (const worker of this.#workers.values()) worker.changed();
    this.#startDeliveries();
  }

  worker(mirror: number): MirrorWorker | null {
    return this.#workers.get(mirror) ?? null;
  }

  /**
   * The reason why a mirror has no worker. Null if it has one, if the mirror does not exist, or if its definition was not read
   * yet.
   */
  openFailure(mirror: number): DeliveryStatus | null {
    return this.#openFailures.get(mirror)?.status ?? null;
  }

  /** Starts nothing more. Resolves when running deliveries have ended. */
  async drain(): Promise<void> {
    if (this.#state === 'open') this.#state = 'draining';
    this.#cancelRead?.();
    await Promise.all([...this.#workers.values()].map((worker) => worker.drain()));
  }

  /** Aborts running deliveries. Resolves after the last call, which can take forever. */
  async end(): Promise<void> {
    this.#state = 'over';
    this.#cancelRead?.();
    this.#priority.end();
    for (const id of this.#workers.keys()) this.#stopWorker(id);
    await Promise.all(this.#stopping.values());
  }

  #scheduleRead(delayMs: number): void {
    if (this.#isReading || this.#cancelRead !== null || this.#state !== 'open') return;
    this.#cancelRead = this.#options.host.after(delayMs, () => {
      this.#cancelRead = null;
      void this.#readMirrors();
    });
  }

  get #mayHaveMirrors(): boolean {
    return this.#isFirstRead || this.#workers.size + this.#openFailures.size + this.#stopping.size > 0;
  }

  async #readMirrors(): Promise<void> {
    this.#isReading = true;
    this.#changed = false;
    let waitMs = mirrorsSpacingMs;
    try {
      const mirrors = await this.#options.source.mirrors(this.#mayHaveMirrors ? undefined : 'none');
      if (this.#state === 'open') this.#updateWorkers(mirrors);
    } catch (error) {
      this.#observer.transientError({ mirror: null, doing: 'reading the mirrors', error });
      this.#changed = true;
      waitMs = retryWaitMs;
    }
    this.#isReading = false;
    if (this.#changed) this.#scheduleRead(waitMs);
    this.#startDeliveries();
  }

  #updateWorkers(mirrors: readonly MirrorRecord[]): void {
    // Mirrors that appear after the first read were created in this term, so no earlier leader can be writing to their targets.
    const takeover = this.#isFirstRead;
    this.#isFirstRead = false;
    const ids = new Set(mirrors.map(({ id }) => id));
    for (const id of this.#workers.keys()) if (!ids.has(id)) this.#stopWorker(id);
    for (const id of this.#openFailures.keys()) if (!ids.has(id)) this.#openFailures.delete(id);
    for (const id of this.#failures.keys()) if (!ids.has(id)) this.#failures.delete(id);
    this.#rateLimiters.retainMirrors(ids);
    for (const mirror of mirrors) {
      const worker = this.#workers.get(mirror.id);
      const known = worker?.mirror ?? this.#openFailures.get(mirror.id)?.mirror;
      if (known !== undefined && isSame(known, mirror)) continue;
      if (known?.takenEpoch !== mirror.takenEpoch) this.#takenBack.add(mirror.id);
      if (worker !== undefined) this.#stopWorker(mirror.id);
      const stopping = this.#stopping.get(mirror.id);
      if (stopping === undefined) this.#startWorker(mirror, takeover);
      // Two workers of one mirror could replace a newer value by an older one.
      else void stopping.then(() => this.#replaceWorker(mirror, takeover));
    }
  }

  #replaceWorker(mirror: MirrorRecord, takeover: boolean): void {
    if (this.#state !== 'open') return;
    if (takeover) {
      if (!this.#workers.has(mirror.id)) this.#startWorker(mirror, takeover);
    } else {
      this.#changed = true;
      this.#scheduleRead(0);
    }
    this.#startDeliveries();
  }

  #startWorker(mirror: MirrorRecord, isNewLeader: boolean): void {
    const { host, limits } = this.#options;
    const { id, home, missingRight } = mirror;
    // Calls of an earlier home or of a restored cluster can be running, like those of an earlier leader.
    const takeover = this.#takenBack.delete(mirror.id) || isNewLeader || home !== undefined;
    const observer = this.#observer;
    this.#openFailures.delete(id);
    if (missingRight !== undefined) return this.#notStarted(mirror, missingRight);
    try {
      const context = openDeliveryContext(this.#options, mirror);
      const schedule = () => this.#startDeliveries();
      const failures = this.#failures.get(id) ?? new FailedAttempts();
      this.#failures.set(id, failures);
      const shared = {
        failures,
        budget: this.#budget,
        priority: this.#priority,
        rateLimiters: this.#rateLimiters,
        reports: this.#reports,
        record: (change: CustodyChange) => this.#options.reports.record(mirror, change),
        observer,
        schedule,
        onBroken: this.#onBroken,
      };
      this.#workers.set(id, new MirrorWorker({ ...context, host, limits, takeover, ...shared }));
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      this.#notStarted(mirror, error.message);
    }
  }

  #notStarted(mirror: MirrorRecord, reason: string): void {
    this.#openFailures.set(mirror.id, { mirror, status: statusOfAll('BLOCKED_BY_POLICY', reason) });
    this.#observer.alarm({ mirror, reason });
  }

  #stopWorker(id: number): void {
    const worker = this.#workers.get(id);
    if (worker === undefined) return;
    this.#workers.delete(id);
    const stopping = worker.end().then(
      () => void this.#stopping.delete(id),
      (error: unknown) => {
        this.#stopping.delete(id);
        this.#observer.transientError({ mirror: worker.mirror, doing: 'closing the target', error });
      },
    );
    this.#stopping.set(id, stopping);
  }

  /**
   * Starts deliveries while slots are free. It takes one environment of each mirror in turn, so that no mirror waits for another.
   */
  #startDeliveries(): void {
    this.#startAgain = true;
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#startAgain) {
      this.#startAgain = false;
      const workers = [...this.#workers.values()];
      let idle = 0;
      while (idle < workers.length && this.#state === 'open' && this.#budget.free && this.#priority.mayStart()) {
        const worker = workers[this.#nextWorker++ % workers.length]!;
        const environment = worker.next();
        if (environment === null) idle++;
        else {
          idle = 0;
          this.#priority.started();
          void worker.begin(environment);
        }
      }
    }
    this.#isStarting = false;
  }
}

/** Whether a mirror is unchanged. Definitions always have their fields in the same order. */
function isSame(a: MirrorRecord, b: MirrorRecord): boolean {
  // Other fields, such as counts of rows, change with every delivery.
  const { namespace, deleting, missingRight } = a;
  if (namespace !== b.namespace || deleting !== b.deleting || missingRight !== b.missingRight) return false;
  return JSON.stringify([a.definition, a.home, a.takenEpoch]) === JSON.stringify([b.definition, b.home, b.takenEpoch]);
}
