import type { MirrorDefinition, StampOwner } from '@env-cli/mirroring';

import { isSameDefinition, openDeliveryContext } from './delivery-context.ts';
import { Forecaster, type ForecastRequest } from './forecast.ts';
import type { LiveStatus, ScanStatus } from './live-status.ts';
import type { RepairRequest } from './mirror-worker.ts';
import type { RunProgress } from './run-progress.ts';
import type { CloudProvider, ProviderContext, WriteCalls } from './provider.ts';
import { RateLimiters } from './rate-limiters.ts';
import { withStoredNames } from './renamed-provider.ts';
import { StopSignal } from './stop-signal.ts';
import { type CallUsage, TargetCalls } from './target-calls.ts';
import type { OutboxWorkerOptions } from './worker-options.ts';
import { type PlannedEnvironment, plannedEnvironmentOf } from './planned-environment.ts';
import type { DueRow, MirrorRecord } from './ports.ts';
import { MirrorLeadership } from './mirror-leadership.ts';
import { Probe, type ProbeRequest } from './probe/probe.ts';
import { probeOwnerOf } from './probe/probe-object.ts';
import type { ProbeReport } from './probe/probe-report.ts';

/** Time limit of the test of a target. Key Vault needs many seconds to delete or recover a secret. */
const probeMsMax = 120_000;

/** The owner in the stamps of objects that a user wrote. The owners of mirrors contain a `/`. */
export const userOwner = 'manual';

/** The owner, the epoch and the hash in the stamps of objects that a user writes. */
export interface UserContext extends ProviderContext {
  readonly epoch: number;
}

/** This member is not the leader, or has not read the mirror yet. Ask the leader again. */
export class NotDelivering extends Error {
  override readonly name = 'NotDelivering';
}

/**
 * Keeps the targets of all mirrors equal to the committed state while this member is the leader.
 *
 * ```ts
 * const worker = new OutboxWorker(options);
 * worker.run().catch(stopTheMember);
 * member.onLeadership((leading) => worker.leadership(leading));
 * member.onApplied(() => worker.changed());
 * member.onStateReplaced(() => worker.changed());
 * // at the end
 * await worker.drain();
 * await worker.stop();
 * ```
 */
export class OutboxWorker {
  readonly #options: OutboxWorkerOptions;
  readonly #running = Promise.withResolvers<void>();
  readonly #stoppingWorkers = new Map<number, Promise<void>>();
  /** Mirrors and requests of users share the quotas of the targets. */
  readonly #rateLimiters: RateLimiters;
  /** Functions that stop the running requests of users. */
  readonly #requests = new Set<() => void>();
  /** The running tests by mirror. A second one would remove the probe of the first. */
  readonly #probes = new Map<string, Promise<ProbeReport>>();
  #leadership: MirrorLeadership | null = null;
  #isStopping = false;

  constructor(options: OutboxWorkerOptions) {
    this.#options = { ...options, open: withStoredNames(options.open) };
    this.#rateLimiters = new RateLimiters(options.host);
    // A rejection before `run` is called is not unhandled.
    this.#running.promise.catch(() => {});
  }

  /** Resolves after `stop`. Rejects on a broken invariant, after which the member must stop. */
  run(): Promise<void> {
    return this.#running.promise;
  }

  /**
   * Reports that this member became the leader of a term, or lost leadership (null). After a loss, no call to a target starts
   * once this returns.
   */
  leadership(leading: { readonly term: number } | null): void {
    void this.#leadership?.end();
    this.#leadership = null;
    if (leading === null || this.#isStopping) return;
    this.#leadership = new MirrorLeadership(this.#options, {
      term: leading.term,
      stopping: this.#stoppingWorkers,
      rateLimiters: this.#rateLimiters,
      onBroken: (error) => this.#running.reject(error),
    });
  }

  /** Reports a change of the replicated state. The call is cheap, so call it after every batch. */
  changed(): void {
    this.#leadership?.changed();
  }

  /** Starts nothing more. Resolves when running deliveries have ended. Limit the waiting time, and then call `stop`. */
  async drain(): Promise<void> {
    this.#isStopping = true;
    await this.#leadership?.drain();
  }

  /** Aborts running deliveries, closes the targets and ends `run`. Waits at most `graceMs` for the last call. */
  async stop(graceMs = 5_000): Promise<void> {
    this.#isStopping = true;
    for (const stop of this.#requests) stop();
    const ended = this.#leadership?.end() ?? Promise.all(this.#stoppingWorkers.values());
    this.#leadership = null;
    const grace = Promise.withResolvers<void>();
    const cancel = this.#options.host.after(graceMs, grace.resolve);
    await Promise.race([ended, grace.promise]);
    cancel();
    this.#running.resolve();
  }

  /**
   * The status of an environment that only the worker knows; null if the replicated state is complete. `due` is the kind of the
   * outbox row, or null.
   */
  status(mirror: number, environment: string, due: DueRow['kind'] | null): LiveStatus | null {
    const openFailure = this.#leadership?.openFailure(mirror) ?? null;
    if (openFailure !== null) return { status: openFailure, attempts: 0, nextAttemptInMs: null };
    return this.#leadership?.worker(mirror)?.status(environment, due) ?? null;
  }

  /**
   * Plans deliveries of these environments without changing the target. Rejects with {@link NotDelivering}, or if the target or
   * the state cannot be read.
   */
  async plan(mirror: number, environments: readonly string[]): Promise<readonly PlannedEnvironment[]> {
    const { planEnvironmentsMax } = this.#options.limits;
    if (environments.length > planEnvironmentsMax) {
      throw new RangeError(`a plan can have at most ${planEnvironmentsMax} environments, not ${environments.length}`);
    }
    const openFailure = this.#leadership?.openFailure(mirror) ?? null;
    if (openFailure !== null) {
      return environments.map((environment) => ({ environment, items: [], refusedBecause: openFailure.reason }));
    }
    const mirrorWorker = this.#leadership?.worker(mirror) ?? null;
    if (mirrorWorker === null) throw new NotDelivering('this member does not deliver the mirror: ask the leader');
    const planned: PlannedEnvironment[] = [];
    for (const environment of environments) {
      const plan = await mirrorWorker.plan(environment);
      planned.push(plan === null ? { environment, items: [], refusedBecause: null } : plannedEnvironmentOf(environment, plan));
    }
    return planned;
  }

  /** Plans all deliveries of a proposed mirror, and writes nothing. Rejects with a `TargetError` if the target cannot be opened or listed. */
  async forecast(request: ForecastRequest, progress: RunProgress): Promise<void> {
    const context = openDeliveryContext({ ...this.#options, source: request.source }, request.mirror);
    await this.#withProvider(context.provider, progress.stopSignal, (calls) => {
      calls.onSuccess(() => progress.advanced());
      return new Forecaster(context, calls, progress, request.forecast).run(request.environments);
    });
  }

  /** Compares environments with the target now. Rejects with {@link NotDelivering} until a worker has this definition. */
  async repair(
    { id, definition }: Pick<MirrorRecord, 'id' | 'definition'>,
    request: RepairRequest,
    progress: RunProgress,
  ): Promise<void> {
    const openFailure = this.#leadership?.openFailure(id) ?? null;
    if (openFailure !== null) return progress.skipped(openFailure.reason);
    const worker = this.#leadership?.worker(id) ?? null;
    if (worker === null || !isSameDefinition(worker.mirror.definition, definition))
      throw new NotDelivering('this member does not deliver the mirror: ask the leader');
    await worker.repair(request, progress);
  }

  /** Null if this member does not deliver the mirror. */
  scanStatus(mirror: number): ScanStatus | null {
    return this.#leadership?.worker(mirror)?.scanStatus ?? null;
  }

  /**
   * Opens a target for one request of a user, and closes it afterwards. It works on every member, and shares the rate limits of
   * the mirrors. `stopSignal` ends the calls; `work` then rejects with {@link DeliveryAborted}.
   */
  withTarget<T>(
    definition: MirrorDefinition,
    stopSignal: StopSignal,
    work: (provider: CloudProvider, calls: WriteCalls, context: UserContext) => Promise<T>,
    /** Only a reader that acts as the mirror sees the objects that the mirror has deleted. */
    owner: StampOwner = { clusterId: this.#options.cluster.clusterId, mirror: userOwner },
  ): Promise<T> {
    return this.#withTargetAs(owner, definition, stopSignal, work);
  }

  /**
   * Tests the target of a mirror with a probe, or joins its running test. A caller cannot cancel it, because the probe would
   * remain. Rejects with a `TargetError` if the target cannot be opened.
   */
  probe(request: ProbeRequest): Promise<ProbeReport> {
    const { cluster, hash, host } = this.#options;
    const mirror = `${request.namespace}/${request.definition.name}`;
    // Definitions that are not stored can have the same name and different targets.
    const test = `${mirror} ${request.definition.targetKey}`;
    const running = this.#probes.get(test);
    if (running !== undefined) return running;
    const stopSignal = new StopSignal();
    const cancel = host.after(probeMsMax, () => stopSignal.stop());
    const owner = probeOwnerOf({ clusterId: cluster.clusterId, mirror }, hash);
    const report = this.#withTargetAs(owner, request.definition, stopSignal, (provider, calls, context) =>
      new Probe(provider, calls, context, host).run(request),
    ).finally(() => {
      cancel();
      this.#probes.delete(test);
    });
    this.#probes.set(test, report);
    return report;
  }

  async #withTargetAs<T>(
    owner: StampOwner,
    definition: MirrorDefinition,
    stopSignal: StopSignal,
    work: (provider: CloudProvider, calls: WriteCalls, context: UserContext) => Promise<T>,
  ): Promise<T> {
    const { cluster, hash, open } = this.#options;
    const provider = open(definition, { owner, hash });
    return await this.#withProvider(provider, stopSignal, (calls) =>
      work(provider, calls, { owner, hash, epoch: cluster.epoch }),
    );
  }

  async #withProvider<T>(provider: CloudProvider, stopSignal: StopSignal, work: (calls: TargetCalls) => Promise<T>): Promise<T> {
    const { host } = this.#options;
    const stop = () => stopSignal.stop();
    this.#requests.add(stop);
    if (this.#isStopping) stop();
    try {
      const calls = new TargetCalls(provider.limits, this.#rateLimiters.forTarget(provider.limits), host, stopSignal);
      return await work(calls);
    } finally {
      this.#requests.delete(stop);
      await provider.close();
    }
  }

  /** Delivers an environment before the others, because a client waits for it. Has no effect if this member does not lead. */
  expedite(mirror: number, environment: string): void {
    this.#leadership?.worker(mirror)?.expedite(environment);
  }

  /**
   * Starts the next attempt for one environment or for all (null) at once. Returns whether any was waiting or running. Dead letters need an
   * outbox row instead.
   */
  retry(mirror: number, environment: string | null): boolean {
    return this.#leadership?.worker(mirror)?.retry(environment) ?? false;
  }

  /** The calls of a mirror to its target since this member leads. Null if this member does not deliver the mirror. */
  usage(mirror: number): CallUsage | null {
    return this.#leadership?.worker(mirror)?.usage ?? null;
  }

  /** Number of running deliveries. */
  get deliveries(): number {
    return this.#leadership?.deliveries ?? 0;
  }

  /** Number of deliveries that all targets together allow at the same time. 0 unless this member leads. */
  get deliveriesMax(): number {
    return this.#leadership?.deliveriesMax ?? 0;
  }

  /** Gauges for the metrics. */
  gauges(): {
    readonly deliveriesInFlight: number;
    readonly deliveriesWaiting: number;
    readonly valueBytes: number;
    /** Number of calls that exceeded their time limit and are still running. */
    readonly callsHanging: number;
    /** Whether mirrors give way to writes of clients. */
    readonly givesWay: boolean;
  } {
    const leadershipNow = this.#leadership;
    return {
      deliveriesInFlight: this.deliveries,
      deliveriesWaiting: leadershipNow?.waiting ?? 0,
      valueBytes: leadershipNow?.valueBytes ?? 0,
      callsHanging: leadershipNow?.callsHanging ?? 0,
      givesWay: leadershipNow?.givesWay ?? false,
    };
  }
}
