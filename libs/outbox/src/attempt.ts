import { type Revision, toRevision } from '@env-cli/keyspace';
import {
  type Attempt,
  applyDeleteBrake,
  type DeletionCounts,
  deletesOf,
  type DriftPolicy,
  type ObservedTarget,
  type Outcome,
  outcomeOf,
  outcomeOfFailure,
  outcomeOfNoPlan,
  plan,
  type Plan,
  type PlanItem,
  type Source,
  type Stamp,
  type Step,
  type StepResult,
  synced,
  type WantedContent,
  type WantedKey,
} from '@env-cli/mirroring';
import { unreachable } from '@env-cli/support';

import { importDrift } from './import-drift.ts';
import type { KeyWriteLimiter } from './key-write-limiter.ts';
import { countWrites, rateLimitedOutcome, rateLimitedPlan } from './rate-limited-plan.ts';
import type { DeliverySnapshot, EnvironmentContent, ImportSink, MirrorRecord, OutboxSource } from './ports.ts';
import {
  type CloudProvider,
  contentHash,
  type KeyedHash,
  type PartiallyRendered,
  type ReadCalls,
  type RenderedKey,
  TargetError,
  type WriteCalls,
} from './provider.ts';
import type { SnapshotQueue } from './snapshot-queue.ts';

/** One mirror and its target, with everything that deliveries need. */
export interface DeliveryContext {
  readonly mirror: MirrorRecord;
  readonly provider: CloudProvider;
  readonly source: OutboxSource;
  readonly snapshots: SnapshotQueue;
  readonly imports: ImportSink;
  readonly hash: KeyedHash;
  /** The cluster ID and the epoch in the stamps of this cluster. */
  readonly cluster: { readonly clusterId: string; readonly epoch: number };
}

/** The pending work for one environment, from one snapshot. */
export interface Job {
  /**
   * The reason for the delivery: an outbox row, a comparison of an earlier report, or keys at the target of an environment that
   * the mirror does not know.
   */
  readonly cause: 'due' | 'compare' | 'leftover';
  readonly kind: 'deliver' | 'withdraw';
  readonly revision: Revision;
  /** `enqueuedIndex` of the outbox row; 0 if there is none. */
  readonly enqueuedIndex: number;
  /** Whether the last report about this revision was a permanent failure. */
  readonly failedBefore: boolean;
  /** The last revision that was reported as delivered. Null: there is none. */
  readonly deliveredRevision: number | null;
  /** As in the snapshot. */
  readonly isInherited: boolean;
  readonly source: Source;
  /** Variables whose keys must exist at the target, because the mirror has delivered them. */
  readonly delivered: ReadonlySet<string>;
  /** The keys that can only be written in part, by name. See `RenderedKey`. */
  readonly partial: ReadonlyMap<string, (calls: ReadCalls) => Promise<PartiallyRendered>>;
  /** The revision that last changed the environment; 0 if it does not exist. */
  readonly modifyRevision: number;
  /** The size of all values in the source, in bytes. */
  readonly valueBytes: number;
  /** Whether the source contains secrets. */
  readonly hasSecrets: boolean;
  /** See `EnvironmentContent`. */
  readonly secretOrigins?: readonly string[] | undefined;
}

/** The replicated state could not be read. This does not count as an attempt. */
export class SourceUnavailable extends Error {
  override readonly name = 'SourceUnavailable';
}

/** Reads the pending work for an environment; null if there is none. Rejects with {@link SourceUnavailable}. */
export async function jobOf(context: DeliveryContext, environment: string): Promise<Job | null> {
  const { revision, due, held, content, isInherited = false } = await snapshotOf(context, environment);
  if (content === null) return null;
  const failedBefore = held?.failed ?? false;
  const deliveredRevision = failedBefore ? null : (held?.revision ?? null);
  if (due !== null) {
    const job = {
      cause: 'due',
      revision: toRevision(due.revision),
      enqueuedIndex: due.enqueuedIndex,
      failedBefore,
      deliveredRevision,
      isInherited,
    } as const;
    return due.kind === 'withdraw' ? withdrawal(job) : delivery(context, environment, content, job);
  }
  if (held !== null) {
    const job = {
      cause: 'compare',
      revision: toRevision(held.revision),
      enqueuedIndex: 0,
      failedBefore,
      deliveredRevision,
      isInherited,
    } as const;
    if (content.kind !== 'absent') return delivery(context, environment, content, job);
    // The environment left the mirror. Without a failed withdrawal, the cluster will still create the outbox row.
    return failedBefore ? withdrawal(job) : null;
  }
  // The cluster has not created the outbox row yet, for example because the mirror is new.
  if (content.kind !== 'absent') return null;
  return withdrawal({
    cause: 'leftover',
    revision: toRevision(revision),
    enqueuedIndex: 0,
    failedBefore,
    deliveredRevision,
    isInherited,
  });
}

const nonePartial: Job['partial'] = new Map();
const noneDelivered: Job['delivered'] = new Set();

type JobHead = Pick<Job, 'cause' | 'revision' | 'enqueuedIndex' | 'failedBefore' | 'deliveredRevision' | 'isInherited'>;

export async function snapshotOf(context: DeliveryContext, environment: string): Promise<DeliverySnapshot> {
  try {
    return await context.snapshots.snapshot(environment);
  } catch (cause) {
    throw new SourceUnavailable('the state of an environment could not be read', { cause });
  }
}

function withdrawal(head: JobHead): Job {
  return {
    ...head,
    kind: 'withdraw',
    source: { kind: 'left' },
    delivered: noneDelivered,
    partial: nonePartial,
    modifyRevision: 0,
    valueBytes: 0,
    hasSecrets: false,
  };
}

function delivery({ provider, hash }: DeliveryContext, environment: string, content: EnvironmentContent, head: JobHead): Job {
  const job = {
    ...head,
    kind: 'deliver',
    modifyRevision: 0,
    delivered: noneDelivered,
    partial: nonePartial,
    valueBytes: 0,
    hasSecrets: false,
  } as const;
  switch (content.kind) {
    case 'failed':
      return { ...job, source: content };
    case 'absent': {
      // An outbox row for a missing environment is a contradiction. It must not cause deletions.
      const problem = 'the outbox contains a delivery of an environment that does not exist. This is a fault in env-cli';
      return { ...job, source: { kind: 'failed', problem, refusals: [] } };
    }
    case 'present': {
      const rendered = provider.render(environment, content.variables);
      const partial = new Map(
        rendered.flatMap(({ key, content: of }) =>
          of.kind === 'refused' && of.skipped !== true && of.renderPartially !== undefined
            ? [[key, of.renderPartially] as const]
            : [],
        ),
      );
      const keys = rendered.map((key) => ({
        ...key,
        content: wantedContentOf(key.content, hash),
      }));
      const valueBytes = content.variables.reduce((sum, variable) => sum + variable.value.length, 0);
      const hasSecrets = content.variables.some(({ secret }) => secret);
      return {
        ...job,
        source: { kind: 'wanted', keys },
        // The reports can describe the target of another member. Such a provider knows itself which keys it has written.
        delivered: provider.limits.perMember ? noneDelivered : (content.delivered ?? noneDelivered),
        partial,
        modifyRevision: content.modifyRevision,
        valueBytes,
        hasSecrets,
        secretOrigins: content.secretOrigins,
      };
    }
    default:
      return unreachable(content);
  }
}

function wantedContentOf(content: RenderedKey['content'], hash: KeyedHash): WantedContent {
  if (content.kind === 'refused') {
    const { reason, refusals, skipped = false } = content;
    return { kind: 'refused', reason, refusals, skipped };
  }
  const { bytes, attributes = '' } = content;
  return { kind: 'value', bytes, attributes, hash: contentHash(hash, bytes, attributes) };
}

/** Renders the keys that can only be written in part. Rejects with {@link TargetError}. */
async function withPartialKeys({ hash }: DeliveryContext, job: Job, calls: ReadCalls): Promise<Job> {
  const { source, partial } = job;
  if (source.kind !== 'wanted' || partial.size === 0) return job;
  const keys: WantedKey[] = [];
  for (const key of source.keys) {
    const rendered = await partial.get(key.key)?.(calls);
    if (rendered === undefined) keys.push(key);
    else {
      const { bytes, attributes = '', reason, refusals } = rendered;
      const missing = { reason, refusals };
      keys.push({ ...key, content: { kind: 'value', bytes, attributes, hash: contentHash(hash, bytes, attributes), missing } });
    }
  }
  return { ...job, source: { kind: 'wanted', keys }, partial: nonePartial };
}

/** The variables that the target does not accept. */
function missingVariablesOf({ source }: Job): ReadonlySet<string> {
  if (source.kind !== 'wanted') return new Set();
  const refusals = source.keys.flatMap(({ content }) => (content.kind === 'value' ? (content.missing?.refusals ?? []) : []));
  return new Set(refusals.map(({ variable }) => variable));
}

/**
 * Reads the target and plans the delivery. Writes nothing and does not check the delete brake. Rejects with {@link TargetError}.
 */
export async function planOf(context: DeliveryContext, environment: string, initialJob: Job, calls: ReadCalls): Promise<Plan> {
  const job = await withPartialKeys(context, initialJob, calls);
  return compareWithTarget(context, environment, job, await readTarget(context, environment, job, calls));
}

async function readTarget(context: DeliveryContext, environment: string, job: Job, calls: ReadCalls): Promise<ObservedTarget> {
  const { source } = job;
  // The source is unknown, so the plan contains only that failure.
  if (source.kind === 'failed') return { keys: [] };
  const wanted = source.kind === 'wanted' ? source.keys : [];
  const delivered = await deliveredKeys(context, environment, job);
  const keys = new Set([...wanted.map(({ key }) => key), ...delivered]);
  return context.provider.read(environment, [...keys], calls, wanted);
}

/** The keys of the last delivered revision, if the lists of the target can miss them. */
async function deliveredKeys(
  { provider, source, mirror }: DeliveryContext,
  environment: string,
  { deliveredRevision }: Job,
): Promise<readonly string[]> {
  if (provider.limits.listsLate !== true || deliveredRevision === null) return [];
  const variables = await source.earlier(mirror.id, environment, deliveredRevision).catch((cause: unknown) => {
    throw new SourceUnavailable('the history of an environment could not be read', { cause });
  });
  return provider.render(environment, variables ?? []).map(({ key }) => key);
}

function compareWithTarget(
  context: DeliveryContext,
  environment: string,
  job: Job,
  observed: ObservedTarget,
  drift: DriftPolicy = context.mirror.definition.onDrift,
): Plan {
  const { mirror, cluster } = context;
  const { definition, namespace } = mirror;
  const writer: Omit<Stamp, 'valueHash'> = {
    ...cluster,
    mirror: `${namespace}/${definition.name}`,
    environment,
    revision: job.revision,
  };
  return plan({
    writer,
    source: job.source,
    observed,
    drift,
    delivered: job.delivered,
    onLeave: definition.onLeave,
    ...(mirror.home && { followsHome: true, isInherited: job.isInherited }),
  });
}

/** The counts that the delete brake needs, and the deletions that it must count. */
export interface DeleteBrakePort {
  counts(deletes: number): Promise<DeletionCounts>;
  deleted(keys: number): void;
}

/** The result of one delivery attempt. */
export interface AttemptResult {
  readonly outcome: Outcome;
  /** Whether the delete brake stopped a deletion. */
  readonly isBraked: boolean;
  /** Whether only the write rate of keys or a rollout delays the delivery. */
  readonly isDelayed: boolean;
  /** Number of steps that succeeded at the target. */
  readonly steps: number;
  /** The keys at the target after the delivery, with their hashes and versions. Only for the outcome `done`. */
  readonly held: readonly { readonly key: string; readonly valueHash: string; readonly version: string }[];
}

/**
 * Makes one attempt to deliver one environment: it reads, plans and applies. It deletes keys only after all writes have
 * succeeded. Rejects only if the delivery was aborted, or because of a fault in env-cli.
 */
export async function attemptDelivery(
  context: DeliveryContext,
  environment: string,
  initialJob: Job,
  run: {
    readonly calls: WriteCalls;
    readonly brake: DeleteBrakePort;
    /** Null: the target has no limit on the write rate of a key. */
    readonly keyWriteLimiter: KeyWriteLimiter | null;
    readonly attempt: Attempt;
  },
): Promise<AttemptResult> {
  const { calls, attempt, keyWriteLimiter } = run;
  const { provider, mirror } = context;
  const nothing = { isBraked: false, isDelayed: false, steps: 0, held: [] };
  // The keys keep their stamps, so the mirror still owns them if the environment returns.
  if (initialJob.source.kind === 'left' && mirror.definition.onLeave === 'leave')
    return { ...nothing, outcome: { kind: 'done', status: synced } };

  let job = initialJob;
  let items: readonly PlanItem[];
  let isBraked = false;
  try {
    job = await withPartialKeys(context, initialJob, calls);
    const observed = await readTarget(context, environment, job, calls);
    let planned = compareWithTarget(context, environment, job, observed);
    if (planned.kind === 'plan' && mirror.definition.onDrift === 'import') {
      const imported = await importDrift(context, {
        environment,
        modifyRevision: job.modifyRevision,
        items: planned.items,
        missing: missingVariablesOf(job),
        calls,
      });
      if (imported.kind === 'again')
        return { ...nothing, outcome: { kind: 'retry', afterMs: imported.afterMs, status: imported.status } };
      planned =
        imported.kind === 'overwrite'
          ? compareWithTarget(context, environment, job, observed, 'overwrite')
          : { ...planned, items: imported.items };
    }
    if (planned.kind !== 'plan') return { ...nothing, outcome: outcomeOfNoPlan(planned, attempt) };
    items = planned.items;
    const deletes = deletesOf(items);
    if (deletes > 0) {
      items = applyDeleteBrake(items, await run.brake.counts(deletes));
      isBraked = deletesOf(items) === 0;
    }
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    return { ...nothing, outcome: outcomeOfFailure(error.failure, attempt) };
  }

  const allowed = rateLimitedPlan(items, keyWriteLimiter);
  const results = await applyPlan(allowed.items, provider, run);
  countWrites(allowed.items, results, keyWriteLimiter);
  const outcome = rateLimitedOutcome(outcomeOf(allowed.items, results, attempt), allowed.waitMs);
  const isInProgress = results.some(({ failure }) => failure?.class === 'in-progress');
  const hasFailed = results.some(({ failure }) => failure !== null && failure.class !== 'in-progress');
  const isDelayed = (allowed.waitMs !== null || isInProgress) && !hasFailed;
  const steps = results.filter(({ failure }) => failure === null).length;
  return { outcome, isBraked, isDelayed, steps, held: outcome.kind === 'done' ? heldKeysAfter(job, items, results) : [] };
}

async function applyPlan(
  items: readonly PlanItem[],
  provider: CloudProvider,
  { calls, brake: brakePort }: { readonly calls: WriteCalls; readonly brake: DeleteBrakePort },
): Promise<readonly StepResult[]> {
  const steps = items.flatMap((item) => item.step ?? []);
  const written = await applySteps(
    steps.filter((step) => step.kind !== 'delete'),
    provider,
    calls,
  );
  if (written.some((result) => result.failure !== null)) return written;
  const deleted = await applySteps(
    steps.filter((step) => step.kind === 'delete'),
    provider,
    calls,
  );
  brakePort.deleted(deleted.filter((result) => result.failure === null).length);
  return [...written, ...deleted];
}

async function applySteps(steps: readonly Step[], provider: CloudProvider, calls: WriteCalls): Promise<readonly StepResult[]> {
  if (steps.length === 0) return [];
  try {
    return await provider.apply(steps, calls);
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    return steps.map(({ key }) => ({ key, failure: error.failure, version: '' }));
  }
}

function heldKeysAfter(job: Job, items: readonly PlanItem[], results: readonly StepResult[]): AttemptResult['held'] {
  if (job.source.kind !== 'wanted') return [];
  const versions = new Map(items.map(({ key, found }) => [key, found?.version ?? '']));
  for (const { key, version } of results) versions.set(key, version);
  return job.source.keys.flatMap(({ key, content }) => {
    // The policy of the mirror skips this key.
    if (content.kind === 'refused') return [];
    return [{ key, valueHash: content.hash, version: versions.get(key) ?? '' }];
  });
}
