import type { PlanItem, StepResult } from '@env-cli/mirroring';
import { equalBytes } from '@env-cli/support';

import type { Job } from './job.ts';
import type { Drift } from './ports.ts';
import { type CloudProvider, type PlainVariable, type ReadCalls, TargetError } from './provider.ts';

/** The drift in a plan, as it will be if all steps succeed. */
export async function driftIn(
  items: readonly PlanItem[],
  { job, overriddenKeys }: { readonly job: Job; readonly overriddenKeys: ReadonlySet<string> },
  provider: CloudProvider,
  calls: ReadCalls,
): Promise<readonly Drift[]> {
  const drift: Drift[] = [];
  // After a restore, the status thus lists the objects that return to an empty target.
  const wasDelivered = (name: string): boolean => job.delivered.has(name) || job.restore?.delivered.has(name) === true;
  for (const item of items) {
    const { key, action, step, hold, found } = item;
    const isMissing = action === 'create' && item.variables.some(wasDelivered);
    const repaired = step?.kind === 'write';
    const differs = action === 'foreign-changed' || isMissing || overriddenKeys.has(key);
    if (!differs || (!repaired && hold?.state !== 'UNSYNCED')) continue;
    const deleted = found?.valueHash == null && !found?.isDisabled;
    const variables =
      deleted || found?.isDisabled ? item.variables : await changedVariables(item, job.variables ?? [], provider, calls);
    drift.push({ key, variables, deleted, repaired });
  }
  return drift;
}

/** Removes the repairs that have not reached the target. A write that starts a rollout is `in-progress` without a delay. */
export function driftAfter(planned: readonly Drift[], results: readonly StepResult[]): readonly Drift[] {
  if (planned.length === 0) return planned;
  const written = new Set(
    results.flatMap(({ key, failure }) =>
      failure === null || (failure.class === 'in-progress' && failure.retryAfterMs === 0) ? key : [],
    ),
  );
  return planned.filter(({ key, repaired }) => !repaired || written.has(key));
}

/** A hash does not show which variable of an object has changed. If the object cannot be read again, all of them count. */
async function changedVariables(
  { key, found, variables }: PlanItem,
  wanted: readonly PlainVariable[],
  provider: CloudProvider,
  calls: ReadCalls,
): Promise<readonly string[]> {
  if (variables.length < 2) return variables;
  const stored = await provider.imported?.(key, found!, variables, calls).catch((error: unknown) => {
    if (error instanceof TargetError) return null;
    throw error;
  });
  if (stored == null) return variables;
  const values = new Map(stored.map(({ name, value }) => [name, value]));
  const equal = new Set(
    wanted.filter(({ name, value }) => values.has(name) && equalBytes(values.get(name)!, value)).map(({ name }) => name),
  );
  return variables.filter((name) => !equal.has(name));
}
