import { namelessVariable, type Outcome, type PlanItem, type VariableStatus } from '@env-cli/mirroring';

import { keysOf, unavailable } from './earlier-keys.ts';
import type { DeliveryContext, Job } from './job.ts';

/**
 * The removed variables whose keys stay at the target. A wait ignores a kept key only if the status has all that the target lacks, so
 * the list is empty without such a key.
 */
export async function stayingVariablesOf(
  context: DeliveryContext,
  environment: string,
  job: Job,
  items: readonly PlanItem[],
): Promise<readonly VariableStatus[]> {
  if (!items.some(({ hold }) => hold?.needsPerson)) return [];
  const present = new Set(job.variables?.map(({ name }) => name));
  const recent = (await context.source.recentNames(context.mirror.id, environment).catch(unavailable)) ?? [];
  const removed = Map.groupBy(
    recent.flatMap((name) => (present.has(name) ? [] : keysOf(context, environment, [name]).map((key) => ({ key, name })))),
    ({ key }) => key,
  );
  return items.flatMap(({ key, variables, hold }) => {
    if (hold === null || hold.skipped) return [];
    const names = removed.get(key)?.map(({ name }) => name) ?? (variables.length === 0 ? [namelessVariable] : []);
    const { state, reason, cause } = hold;
    return names.map((variable) => ({ variable, state, reason, ...(cause && { cause }) }));
  });
}

/** Adds these variables to the status of a dead letter. */
export function withStaying(outcome: Outcome, staying: readonly VariableStatus[]): Outcome {
  if (outcome.kind !== 'failed' || staying.length === 0) return outcome;
  const variables = [...outcome.status.variables, ...staying].toSorted((a, b) => (a.variable < b.variable ? -1 : 1));
  return { ...outcome, status: { ...outcome.status, variables } };
}
