import { isOwn, type StampOwner } from '@env-cli/mirroring';
import type { CloudProvider, StoredObject } from '@env-cli/outbox';
import { forEachConcurrently } from '@env-cli/provider-common';

import { misfitOf } from './store-layout.ts';
import type { SkippedObject } from './stored-content.ts';

/** The objects of one environment, by what a mirror does with them. */
export interface SortedObjects {
  readonly adoptable: StoredObject[];
  readonly owned: StoredObject[];
  readonly skipped: SkippedObject[];
}

export interface Adopter {
  readonly provider: CloudProvider;
  readonly environment: string;
  readonly owner: StampOwner;
  /** Whether a stamp names a mirror that was deleted, or a user. */
  readonly isOwnerless: (stamp: StampOwner) => boolean;
  readonly adoptsManaged: boolean;
}

/** Decides about each of the keys. `listed` can also contain others. */
export async function sortObjects(
  listed: AsyncIterable<StoredObject>,
  keys: readonly string[],
  adopter: Adopter,
): Promise<SortedObjects> {
  const missing = new Set(keys);
  const objects: StoredObject[] = [];
  if (keys.length > 0) for await (const object of listed) if (missing.delete(object.key)) objects.push(object);
  const skipped = [...missing].map((key) => ({ key, reason: 'does not match the name template, or no longer exists' }));
  const sorted: SortedObjects = { adoptable: [], owned: [], skipped };
  await forEachConcurrently(objects, async (object) => {
    const stamps = await object.stamps();
    const stamp = stamps.at(-1);
    if (stamp !== undefined && isOwn(stamp, adopter.owner)) {
      sorted.owned.push(object);
      return;
    }
    const reason =
      stamp === undefined || adopter.isOwnerless(stamp) ? await obstacleOf(object, adopter) : 'belongs to another mirror';
    if (reason === null) sorted.adoptable.push({ ...object, stamps: () => Promise.resolve(stamps) });
    else skipped.push({ key: object.key, reason });
  });
  return sorted;
}

async function obstacleOf(object: StoredObject, { provider, environment, adoptsManaged }: Adopter): Promise<string | null> {
  const obstacle = (await object.obstacle?.()) ?? null;
  if (obstacle !== null && 'problem' in obstacle) return obstacle.problem;
  if (obstacle !== null && !adoptsManaged) return `is managed by ${obstacle.manager.name}`;
  return misfitOf(provider, environment, object);
}
