import type { Claim, ObservedKey, PlanItem, Step } from '@env-cli/mirroring';

import { unavailable } from './earlier-keys.ts';
import type { DeliveryContext, Job } from './job.ts';
import { contentHash } from './provider.ts';

/** Whether the reports of the mirror describe objects whose tags another program can remove. */
export function canLoseStamps({ provider: { limits } }: DeliveryContext, { reportedRevision, isInherited }: Job): boolean {
  return reportedRevision !== null && !isInherited && !limits.perMember && limits.platform === undefined;
}

/** Finds the keys that the mirror has delivered, and whose stamp a program such as Terraform has removed since. */
export async function unstampedKeysOf(
  context: DeliveryContext,
  environment: string,
  job: Job,
  keys: readonly ObservedKey[],
): Promise<NonNullable<Claim['unstampedKeys']>> {
  const { source, mirror, provider, hash } = context;
  const unstamped = new Map<string, 'ours' | 'changed'>();
  // A remark means that the key cannot be read, or was deleted.
  const bare = keys.filter(
    ({ stamps, valueHash, remark, isDisabled }) =>
      stamps.length === 0 && (isDisabled ?? (valueHash !== null && remark === undefined)),
  );
  if (bare.length === 0 || !canLoseStamps(context, job)) return unstamped;
  const byKey = new Map(bare.map((found) => [found.key, found]));
  for (const { variables, failure } of await source.reported(mirror.id, environment).catch(unavailable)) {
    const rendered = variables.length === 0 ? [] : provider.render(environment, variables);
    // A delivery that only holds some keys has deleted those of removed variables, and another program can have used their names since.
    if (failure?.state === 'UNSYNCED' || failure?.state === 'BLOCKED_BY_POLICY') {
      const written = new Set(rendered.map(({ key }) => key));
      for (const [key, ownership] of unstamped) {
        if (ownership === 'changed' && !written.has(key) && failure.heldKey !== key) unstamped.delete(key);
      }
    }
    for (const { key, content } of rendered) {
      const found = byKey.get(key);
      if (found === undefined || content.kind !== 'value') continue;
      const { bytes, attributes = '' } = content;
      if (found.form?.variablesHash === hash(bytes) || found.valueHash === contentHash(hash, bytes, attributes))
        unstamped.set(key, 'ours');
      // A failed withdrawal does not list the keys of other programs, so only the value proves that a key was delivered.
      else if (failure === null) unstamped.set(key, found.isOlderThanDelivery ? 'ours' : 'changed');
    }
  }
  return unstamped;
}

/** Providers write and delete only keys with a stamp. These steps give it back to the keys that a plan changes. */
export function restampingSteps(items: readonly PlanItem[], { writer, unstampedKeys }: Claim, job: Job): Step[] {
  return items.flatMap(({ key, variables, found, step }): Step[] => {
    if (!unstampedKeys?.has(key) || found === null || (step?.kind !== 'write' && step?.kind !== 'delete')) return [];
    const revision = Math.min(writer.revision, job.reportedRevision ?? 0);
    const stamp = {
      ...writer,
      revision,
      valueHash: found.isDisabled ? unknownHash : found.valueHash!,
      origin: 'adopted',
    } as const;
    return [{ kind: 'mark', key, variables, stamp, found }];
  });
}

/** For a disabled value. */
const unknownHash = '0'.repeat(64);
