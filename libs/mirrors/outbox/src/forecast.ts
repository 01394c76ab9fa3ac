import { applyDeleteBrake, isRetried, noteOf, type Plan, type PlanItem, problemOf } from '@env-cli/mirroring';

import { compareWithTarget } from './comparison.ts';
import { type DeliveryContext, jobOf, leavesTargetAlone } from './job.ts';
import type { DeliverySnapshot, MirrorRecord, OutboxSource } from './ports.ts';
import { type ReadCalls, TargetError } from './provider.ts';
import type { RunProgress } from './run-progress.ts';
import { SnapshotQueue } from './snapshot-queue.ts';

const blockReasonsMax = 5;
const replacedKeysMax = 20;
const environmentsAtOnce = 8;
/** Attempts for an environment after temporary failures. The rate limiter adds the delay after throttling. */
const attemptsMax = 3;
/** After this many unreadable environments, the others would probably fail too. */
const failuresMax = 5;

/** The numbers of objects that a mirror would treat in each way. They rise while the forecast runs. */
export interface Forecast {
  environments: number;
  readonly objects: Record<'create' | 'change' | 'adopt' | 'block' | 'release' | 'delete', number>;
  /** Number of old versions that the mirror would destroy, in objects that stay. */
  destroyedVersions: number;
  readonly blockReasons: string[];
  /** The objects of other programs that get a new value, and how many of them are hidden. `keys` has the first ones. */
  readonly replaced: { count: number; hiddenCount: number; readonly keys: string[] };
  /** Whether the deletions exceed the delete brake. */
  braked: boolean;
}

export function newForecast(): Forecast {
  return {
    environments: 0,
    objects: { create: 0, change: 0, adopt: 0, block: 0, release: 0, delete: 0 },
    destroyedVersions: 0,
    blockReasons: [],
    replaced: { count: 0, hiddenCount: 0, keys: [] },
    braked: false,
  };
}

export interface ForecastRequest {
  /** The mirror and the state as they would be after the change. */
  readonly mirror: MirrorRecord;
  readonly source: OutboxSource;
  /** The environments that the mirror would select or withdraw. */
  readonly environments: ReadonlySet<string>;
  /** Receives the numbers. */
  readonly forecast: Forecast;
}

/** Adds up the plans of all environments. They share one provider, so that a store is not listed for each of them. */
export class Forecaster {
  readonly #context: DeliveryContext;
  readonly #calls: ReadCalls;
  readonly #progress: RunProgress;
  readonly #forecast: Forecast;
  #failures = 0;
  #firstDeletion: PlanItem | null = null;

  constructor(context: DeliveryContext, calls: ReadCalls, progress: RunProgress, forecast: Forecast) {
    const snapshots = new SnapshotQueue(async (names) =>
      (await context.source.snapshots(context.mirror.id, names)).map((snapshot, at) => withOutboxRow(snapshot, names[at]!)),
    );
    this.#context = { ...context, snapshots };
    this.#calls = calls;
    this.#progress = progress;
    this.#forecast = forecast;
  }

  async run(environments: ReadonlySet<string>): Promise<void> {
    const { mirror, provider } = this.#context;
    await this.#addAll([...environments]);
    // A deleted mirror has no delete brake, and only a release scans its target again.
    if ((mirror.deleting && mirror.definition.onLeave !== 'release') || this.#failures > 0) return;
    const leftovers: string[] = [];
    for await (const name of provider.ownedEnvironments(this.#calls)) if (!environments.has(name)) leftovers.push(name);
    await this.#addAll(leftovers);
    if (this.#firstDeletion === null) return;
    const [deletion] = applyDeleteBrake([this.#firstDeletion], {
      ownedKeys: await provider.countOwned(this.#calls),
      pendingKeys: this.#forecast.objects.delete - 1,
      recentlyDeletedKeys: 0,
      shareMaxPercent: mirror.definition.deleteShareMaxPercent,
    });
    this.#forecast.braked = deletion!.step === null;
  }

  async #addAll(environments: readonly string[]): Promise<void> {
    this.#forecast.environments += environments.length;
    const rest = environments.values();
    const addRest = async (): Promise<void> => {
      for (const environment of rest) {
        if (this.#failures >= failuresMax || this.#progress.stopSignal.stopped) return;
        await this.#add(environment, 1);
      }
    };
    // The provider must stay open until the last call has ended.
    for (const result of await Promise.allSettled(Array.from({ length: environmentsAtOnce }, addRest)))
      if (result.status === 'rejected') throw result.reason;
  }

  async #add(environment: string, attempt: number): Promise<void> {
    let plan: Plan;
    try {
      const job = await jobOf(this.#context, environment);
      if (job === null || leavesTargetAlone(this.#context, job)) return this.#progress.compared();
      plan = (await compareWithTarget(this.#context, environment, job, this.#calls)).planned;
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      return await this.#failed(environment, error.message, isRetried(error.failure) ? attempt : attemptsMax);
    }
    if (plan.kind !== 'plan') return await this.#failed(environment, problemOf(plan), attempt);
    for (const item of plan.items) this.#count(item);
    this.#progress.compared();
  }

  async #failed(environment: string, problem: string, attempt: number): Promise<void> {
    if (attempt < attemptsMax) return await this.#add(environment, attempt + 1);
    this.#failures++;
    this.#progress.skipped(`${environment}: ${problem}`);
  }

  #count(item: PlanItem): void {
    const { objects, blockReasons, replaced } = this.#forecast;
    const { key, step, hold, found } = item;
    if (hold !== null && objects.block++ < blockReasonsMax) blockReasons.push(`${key}: ${noteOf(item)}`);
    if (step === null) return;
    if (item.isReplacing && replaced.count++ < replacedKeysMax) replaced.keys.push(key);
    if (item.isReplacing && found?.isHidden) replaced.hiddenCount++;
    const surplus = step.kind === 'write' || step.kind === 'mark' ? (found?.surplusVersions ?? 0) : 0;
    this.#forecast.destroyedVersions += surplus;
    if (step.kind === 'mark' && step.isUpkeep && surplus > 0) return;
    if (step.kind === 'write') objects[found?.valueHash == null ? 'create' : 'change']++;
    else if (step.kind === 'mark') objects[step.isUpkeep ? 'change' : 'adopt']++;
    else objects[step.kind]++;
    if (step.kind === 'delete' && !step.isUrgent) this.#firstDeletion ??= item;
  }
}

/** Adds the outbox row that the change would create. */
function withOutboxRow(snapshot: DeliverySnapshot, environment: string): DeliverySnapshot {
  const { revision, content, due, held } = snapshot;
  const kind = content?.kind === 'absent' ? 'withdraw' : 'deliver';
  if (kind === 'withdraw' && due === null && held === null) return snapshot;
  return { ...snapshot, due: { ...due, environment, kind, revision, enqueuedIndex: 0 } };
}
