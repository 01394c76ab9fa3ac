import { isOwn, type StampOwner } from '@env-cli/mirroring';
import type { CloudProvider, StoredObject } from '@env-cli/outbox';
import { forEachConcurrently } from '@env-cli/provider-common';

import { misfitOf } from './store-layout.ts';
import { contentOf, type SkippedObject, type StoredContent } from './stored-content.ts';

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
    if (stamp !== undefined && isOwn(stamp, adopter.owner)) return void sorted.owned.push(object);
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

/**
 * Removes the objects that an adoption has left alone, so that they are neither differences nor imported. `names` are the variables of
 * the cluster. Only the other objects need a call for their stamps.
 */
export async function withoutLeftAlone(
  { objects }: StoredContent,
  names: ReadonlySet<string>,
): Promise<{ readonly content: StoredContent; readonly leftAlone: readonly SkippedObject[] }> {
  const unstamped = new Set<StoredObject>();
  await forEachConcurrently(objects, async (object) => {
    if (!object.variables?.some(({ name }) => names.has(name)) && (await object.stamps()).length === 0) unstamped.add(object);
  });
  return {
    content: contentOf(objects.filter((object) => !unstamped.has(object))),
    leftAlone: objects.flatMap((object) => (unstamped.has(object) ? { key: object.key, reason: 'is not adopted' } : [])),
  };
}
