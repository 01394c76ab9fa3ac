import {
  disabledByOthers,
  type Hold,
  isLostStamp,
  isOwnFor,
  isReplaced,
  newerThanBackup,
  type ObservedKey,
  type PlanRequest,
  type WantedKey,
} from '@env-cli/mirroring';
import { equalBytes } from '@env-cli/support';

import { keysOf, unavailable, variablesHashesOf } from './earlier-keys.ts';
import type { DeliveryContext, Job } from './job.ts';
import type { ReadCalls } from './provider.ts';

/** One key of the mirror that does not have its wanted content. */
interface Difference {
  readonly environment: string;
  readonly found: ObservedKey;
  readonly wanted: WantedKey;
}

/** Finds the keys that only a person may overwrite: disabled ones, and the last copies of values that a restore has lost. */
export async function keptKeysOf(
  context: DeliveryContext,
  job: Job,
  { writer, source, observed, unstampedKeys }: PlanRequest,
  calls: ReadCalls,
): Promise<ReadonlyMap<string, Hold>> {
  const kept = new Map<string, Hold>();
  const { restore } = job;
  if (context.isForced || job.isProtectedLeftover || (!restore && !observed.keys.some(({ isDisabled }) => isDisabled)))
    return kept;
  const { environment } = writer;
  const wantedKeys = new Map(source.kind === 'wanted' ? source.keys.map((each) => [each.key, each]) : []);
  const replaced = [...(restore?.replaced.keys() ?? [])].filter((name) => isReplaced(name, undefined, restore!));
  const mayBeRemoved = replaced.length > 0 && (source.kind !== 'left' || source.isDeleted);
  const removed = new Set(mayBeRemoved ? keysOf(context, environment, replaced) : []);
  for (const found of observed.keys) {
    const { key, valueHash, isDisabled } = found;
    const [stamp, wanted] = [found.stamps.at(-1), wantedKeys.get(key)];
    if (!isOwnFor(found.stamps.at(-1), writer, environment) && !unstampedKeys?.has(key)) continue;
    if ((valueHash === null && !isDisabled) || (wanted?.content.kind === 'value' && wanted.content.hash === valueHash)) continue;
    // Without its stamp, another value can be that of a lost revision too.
    const isLost = restore && (stamp === undefined ? unstampedKeys?.get(key) === 'changed' : isLostStamp(stamp, restore));
    if (wanted !== undefined && isDisabled) {
      const isStamped = wanted.content.kind === 'value' && wanted.content.hash === stamp?.valueHash;
      const isNew = isLost
        ? !isStamped && wanted.variables.some((name) => isReplaced(name, stamp, restore))
        : await hasNewValue(context, job, { environment, found, wanted });
      if (!isNew) kept.set(key, disabledByOthers(writer));
    } else if (isLost && (wanted ? await hasLostValue(context, job, { environment, found, wanted }, calls) : !removed.has(key))) {
      kept.set(key, newerThanBackup(writer));
    }
  }
  return kept;
}

/** An object with several variables must stay while any of its values is neither in the cluster nor replaced on purpose. */
async function hasLostValue(
  { provider }: DeliveryContext,
  job: Job,
  { found, wanted }: Difference,
  calls: ReadCalls,
): Promise<boolean> {
  const isNeeded = (name: string): boolean => !isReplaced(name, found.stamps.at(-1), job.restore!);
  const stored = await provider.imported?.(found.key, found, wanted.variables, calls);
  if (stored == null) return wanted.variables.length === 0 || wanted.variables.some(isNeeded);
  const values = new Map(job.variables?.map(({ name, value }) => [name, value]));
  return stored.some(({ name, value }) => isNeeded(name) && !(values.has(name) && equalBytes(values.get(name)!, value)));
}

/** The history decides where it can, because the hash in a stamp also depends on the home and on the form of the disabled value. */
async function hasNewValue(context: DeliveryContext, job: Job, { environment, found, wanted }: Difference): Promise<boolean> {
  const { source, mirror, cluster } = context;
  const newest = found.stamps.at(-1);
  const stamp = mirror.home === undefined || newest?.epoch === cluster.epoch ? newest : undefined;
  if (wanted.content.kind !== 'value' || stamp?.valueHash === wanted.content.hash) return false;
  const revision = stamp?.revision ?? job.reportedRevision;
  const earlier = revision === null ? null : await source.earlier(mirror.id, environment, revision).catch(unavailable);
  if (earlier === null) return revision !== null && wanted.variables.some((name) => !job.delivered.has(name));
  const [before, now] = [earlier, job.variables ?? []].map((each) =>
    variablesHashesOf(context, environment, each).get(found.key),
  );
  return before !== now;
}
