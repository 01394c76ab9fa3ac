import {
  type Attempt,
  applyDeleteBrake,
  type CustodyChange,
  type DeletionCounts,
  deletesOf,
  type Failure,
  type Outcome,
  outcomeOf,
  outcomeOfFailure,
  outcomeOfNoPlan,
  plan,
  type PlanItem,
  type Source,
  type Step,
  type StepResult,
  synced,
  type VariableStatus,
} from '@env-cli/mirroring';

import { compareWithTarget } from './comparison.ts';
import { driftAfter, driftIn } from './drift.ts';
import { importDrift } from './import-drift.ts';
import { type DeliveryContext, type Job, leavesTargetAlone } from './job.ts';
import type { KeyWriteLimiter } from './key-write-limiter.ts';
import { restampingSteps } from './lost-stamps.ts';
import type { Drift } from './ports.ts';
import { countWrites, rateLimitedOutcome, rateLimitedPlan } from './rate-limited-plan.ts';
import { type CloudProvider, TargetError, type WriteCalls } from './provider.ts';
import { bindBeforeWithdrawal, replacementAdviceOf } from './sole-environment.ts';
import { stayingVariablesOf, withStaying } from './staying-keys.ts';

const stampMissing = {
  class: 'conflict',
  message: 'its new stamp is not visible yet, or was removed again',
  retryAfterMs: null,
} as const;

/** The variables that the target does not accept. */
function missingVariablesOf(source: Source): ReadonlySet<string> {
  if (source.kind !== 'wanted') return new Set();
  const refusals = source.keys.flatMap(({ content }) => (content.kind === 'value' ? (content.missing?.refusals ?? []) : []));
  return new Set(refusals.map(({ variable }) => variable));
}

/** The counts that the delete brake needs, and the deletions that it must count. */
export interface DeleteBrakePort {
  counts(deletes: number): Promise<DeletionCounts>;
  deleted(keys: number): void;
  /** Reports how many keys of the environment belong to the mirror. */
  owns(keys: number): void;
}

/** The result of one delivery attempt. */
export interface AttemptResult {
  readonly outcome: Outcome;
  /** Whether the delete brake stopped a deletion. */
  readonly isBraked: boolean;
  /** Whether only the write rate of keys or a rollout delays the delivery. */
  readonly isDelayed: boolean;
  /** Whether the environment had keys of another one to take over. */
  readonly isTakingOver?: boolean;
  /** Whether a key stays until a person decides. */
  readonly needsPerson?: boolean;
  /** Number of steps that succeeded at the target. */
  readonly steps: number;
  /** Number of steps in the plan. Absent if the attempt has executed none. */
  readonly plannedSteps?: number;
  /** The keys that the attempt has deleted. */
  readonly deletedKeys?: readonly string[];
  /** See `AttemptEvent`. */
  readonly drift?: readonly Drift[];
  /** The shortest validity of a value that scans must renew, in milliseconds. Absent or Infinity: there is none. */
  readonly renewedValidityMs?: number;
  /** The keys at the target after the delivery, with their hashes and versions. Only for the outcome `done`. */
  readonly held: readonly { readonly key: string; readonly valueHash: string; readonly version: string }[];
}

/**
 * Makes one attempt to deliver one environment: it reads, plans and applies. Deletions that are not urgent wait until all writes have
 * succeeded. Rejects only if the delivery was aborted, or because of a fault in env-cli.
 */
export async function attemptDelivery(
  context: DeliveryContext,
  environment: string,
  job: Job,
  run: {
    readonly calls: WriteCalls;
    readonly brake: DeleteBrakePort;
    /** Null: the target has no limit on the write rate of a key. */
    readonly keyWriteLimiter: KeyWriteLimiter | null;
    readonly attempt: Attempt;
    /** See `ReportSink.record`. */
    readonly record: (change: CustodyChange) => Promise<boolean>;
    /** Set in the second pass, after lost stamps were written again. */
    readonly isRestamped?: true;
  },
): Promise<AttemptResult> {
  const { calls, attempt, keyWriteLimiter } = run;
  const { provider, mirror } = context;
  const nothing = { isBraked: false, isDelayed: false, steps: 0, held: [] };

  let source: Source;
  let items: readonly PlanItem[];
  let drift: readonly Drift[];
  let restamping: readonly Step[];
  let staying: readonly VariableStatus[];
  let isBraked = false;
  let isTakingOver: boolean;
  try {
    await bindBeforeWithdrawal(context, environment, job, run);
    if (leavesTargetAlone(context, job)) return { ...nothing, outcome: { kind: 'done', status: synced } };
    const comparison = await compareWithTarget(context, environment, job, calls);
    let { planned } = comparison;
    ({ source } = comparison.request);
    isTakingOver = (comparison.request.yieldedKeys?.size ?? 0) > 0;
    if (planned.kind === 'plan' && mirror.definition.onDrift === 'import') {
      const imported = await importDrift(context, {
        environment,
        modifyRevision: job.modifyRevision,
        items: planned.items,
        missing: missingVariablesOf(source),
        calls,
      });
      if (imported.kind === 'again')
        return { ...nothing, outcome: { kind: 'retry', afterMs: imported.afterMs, status: imported.status } };
      planned =
        imported.kind === 'overwrite'
          ? plan({ ...comparison.request, drift: 'overwrite' })
          : { ...planned, items: imported.items };
    }
    if (planned.kind !== 'plan') return { ...nothing, outcome: outcomeOfNoPlan(planned, attempt) };
    items = planned.items;
    drift = await driftIn(items, { job, overriddenKeys: comparison.overriddenKeys }, provider, calls);
    run.brake.owns(
      items.filter(({ action, found }) => found?.valueHash != null && action !== 'foreign' && action !== 'release').length,
    );
    const deletes = deletesOf(items);
    if (deletes > 0) {
      const advice = job.kind === 'withdraw' ? replacementAdviceOf(context) : null;
      items = applyDeleteBrake(items, await run.brake.counts(deletes), advice);
      isBraked = deletesOf(items) === 0;
    }
    restamping = restampingSteps(items, comparison.request, job);
    staying = await stayingVariablesOf(context, environment, job, items);
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    return { ...nothing, outcome: outcomeOfFailure(error.failure, attempt) };
  }

  if (restamping.length > 0) {
    const marks = run.isRestamped
      ? restamping.map(({ key }) => ({ key, failure: stampMissing, version: '' }))
      : await applySteps(restamping, provider, calls);
    const failed = marks.filter(({ failure }) => failure !== null);
    if (failed.length > 0) return { ...nothing, outcome: outcomeOf(items, failed, attempt) };
    const second = await attemptDelivery(context, environment, job, { ...run, isRestamped: true });
    // The new stamps hide the drift from the second pass.
    return second.outcome.kind === 'done' ? { ...second, drift } : second;
  }

  const allowed = rateLimitedPlan(items, keyWriteLimiter);
  const results = await applyPlan(allowed.items, provider, run);
  countWrites(allowed.items, results, keyWriteLimiter);
  const outcome = withStaying(rateLimitedOutcome(outcomeOf(allowed.items, results, attempt), allowed.waitMs), staying);
  const isInProgress = results.some(({ failure }) => failure?.class === 'in-progress');
  const hasFailed = results.some(({ failure }) => failure !== null && failure.class !== 'in-progress');
  const isDelayed = (allowed.waitMs !== null || isInProgress) && !hasFailed;
  if (outcome.kind === 'done')
    run.brake.owns(items.filter(({ variables, hold }) => variables.length > 0 && hold === null).length);
  const steps = results.filter(({ failure }) => failure === null).length;
  const deleting = new Set(items.flatMap(({ key, step }) => (step?.kind === 'delete' ? key : [])));
  return {
    outcome,
    isBraked,
    isDelayed,
    isTakingOver,
    needsPerson: items.some(({ hold }) => hold?.needsPerson),
    steps,
    plannedSteps: items.filter(({ step }) => step !== null).length,
    deletedKeys: results.flatMap(({ key, failure }) => (failure === null && deleting.has(key) ? key : [])),
    drift: driftAfter(drift, results),
    renewedValidityMs: items.reduce((least, { found }) => Math.min(least, found?.renewedValidityMs ?? Infinity), Infinity),
    held: outcome.kind === 'done' ? heldKeysAfter(source, items, results) : [],
  };
}

async function applyPlan(
  items: readonly PlanItem[],
  provider: CloudProvider,
  { calls, brake: brakePort }: { readonly calls: WriteCalls; readonly brake: DeleteBrakePort },
): Promise<readonly StepResult[]> {
  const steps = items.flatMap((item) => item.step ?? []);
  const apply = (...kinds: Step['kind'][]) =>
    applySteps(
      steps.filter(({ kind }) => kinds.includes(kind)),
      provider,
      calls,
    );
  const written = [...(await apply('write', 'mark')), ...(await apply('release'))];
  const deletions = steps.filter((step) => step.kind === 'delete');
  const urgent = await applySteps(
    deletions.filter(({ isUrgent }) => isUrgent),
    provider,
    calls,
  );
  // In a full list, only a deletion makes space for a refused key.
  const isAlone = ({ class: failureClass, permission }: Failure): boolean =>
    provider.limits.list !== undefined && failureClass === 'refused' && permission === undefined;
  if (written.some(({ failure }) => failure !== null && !isAlone(failure))) return [...written, ...urgent];
  const deleted = await applySteps(
    deletions.filter(({ isUrgent }) => !isUrgent),
    provider,
    calls,
  );
  brakePort.deleted(deleted.filter((result) => result.failure === null).length);
  return [...written, ...urgent, ...deleted];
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

function heldKeysAfter(source: Source, items: readonly PlanItem[], results: readonly StepResult[]): AttemptResult['held'] {
  if (source.kind !== 'wanted') return [];
  const versions = new Map(items.map(({ key, found }) => [key, found?.version ?? '']));
  for (const { key, version } of results) versions.set(key, version);
  return source.keys.flatMap(({ key, content }) => {
    // The policy of the mirror skips this key.
    if (content.kind === 'refused') return [];
    return [{ key, valueHash: content.hash, version: versions.get(key) ?? '' }];
  });
}
