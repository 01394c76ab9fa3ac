import {
  disabledByOthers,
  type Hold,
  isLostStamp,
  isOwnFor,
  isReplaced,
  type ObservedKey,
  type PlanRequest,
  type WantedKey,
} from '@env-cli/mirroring';

import { unavailable, variablesHashesOf } from './earlier-keys.ts';
import type { DeliveryContext, Job } from './job.ts';
import { lostChangesOf } from './lost-changes.ts';
import type { ReadCalls } from './provider.ts';

/** One key of the mirror that does not have its wanted content. */
interface Difference {
  readonly environment: string;
  readonly found: ObservedKey;
  readonly wanted: WantedKey;
}

/** Finds the keys that only a person may overwrite: disabled ones, and those that revisions have changed which a restore has lost. */
export async function keptKeysOf(
  context: DeliveryContext,
  job: Job,
  request: PlanRequest,
  calls: ReadCalls,
): Promise<ReadonlyMap<string, Hold>> {
  const { writer, source, observed, unstampedKeys } = request;
  const { restore } = job;
  if (job.isProtectedLeftover) return new Map();
  const kept = new Map(restore ? await lostChangesOf(context, { ...job, restore }, request, calls) : []);
  const { environment } = writer;
  for (const found of observed.keys) {
    if (!found.isDisabled || source.kind !== 'wanted') continue;
    const { key } = found;
    const [stamp, wanted] = [found.stamps.at(-1), source.keys.find((each) => each.key === key)];
    if (wanted === undefined || (!isOwnFor(found.stamps.at(-1), writer, environment) && !unstampedKeys?.has(key))) continue;
    const isLost = restore && (stamp === undefined ? unstampedKeys?.get(key) === 'changed' : isLostStamp(stamp, restore));
    const isStamped = wanted.content.kind === 'value' && wanted.content.hash === stamp?.valueHash;
    const isNew = isLost
      ? !isStamped && wanted.variables.some((name) => isReplaced(name, stamp, restore))
      : await hasNewValue(context, job, { environment, found, wanted });
    if (!isNew) kept.set(key, disabledByOthers(writer));
  }
  return kept;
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
