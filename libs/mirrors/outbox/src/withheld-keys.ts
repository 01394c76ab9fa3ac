import { isOwnFor, type ObservedKey, type ObservedTarget, type Stamp, type StampOwner } from '@env-cli/mirroring';

import { unavailable } from './earlier-keys.ts';
import type { DeliveryContext, Job } from './job.ts';
import { TargetError } from './provider.ts';

const unprovedProblem =
  'a former mirror with this name has left objects there that can belong to another environment. ' +
  'Use another target. If the objects are yours, ask an administrator to deliver them once, after mirror update --own';

/**
 * Hides the keys that a former mirror has left for environments that the owner of this one cannot reveal, so that a plan neither changes them
 * nor depends on their values. Rejects with a {@link TargetError} if their stamps look like those of this delivery.
 */
export async function withoutWithheld(
  { source, mirror }: DeliveryContext,
  writer: StampOwner & { readonly environment: string },
  { kind, hasDelivered }: Job,
  observed: ObservedTarget,
): Promise<ObservedTarget> {
  const isOwnProved = hasDelivered || !mirror.definition.adoption?.omittedPrefix;
  const looksOwn = (stamp: Stamp): boolean => isOwnFor(stamp, writer, writer.environment);
  // The stamps of users have no namespace.
  const doubtful = observed.keys
    .flatMap(({ stamps }) => stamps.at(-1) ?? [])
    .filter((stamp) => stamp.clusterId === writer.clusterId && stamp.mirror.includes('/') && !(isOwnProved && looksOwn(stamp)));
  if (doubtful.length === 0) return observed;
  const withheld = new Set(await source.withheld(mirror.id, doubtful).catch(unavailable));
  // After any write, the stamps of this mirror could not be told from those of the former one.
  if (kind === 'deliver' && [...withheld].some(looksOwn)) throw new TargetError('refused', unprovedProblem);
  const keys = observed.keys.map((found): ObservedKey => {
    const stamp = found.stamps.at(-1);
    if (stamp === undefined || !withheld.has(stamp)) return found;
    const remark = `the mirror ${stamp.mirror} wrote it for an environment that the owner of this mirror may not reveal`;
    return { key: found.key, stamps: [], landed: true, valueHash: '', version: found.version, remark };
  });
  return { ...observed, keys };
}
