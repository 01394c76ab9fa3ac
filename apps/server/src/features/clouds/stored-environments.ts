import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { Stamp } from '@env-cli/mirroring';
import { type StoredObject, userOwner } from '@env-cli/outbox';
import { forEachConcurrently } from '@env-cli/provider-common';
import { type CloudEnvironmentSchema, CloudOwner } from '@env-cli/wire';

import type { ReadResult } from './recent-reads.ts';
import type { SkippedObject } from './stored-content.ts';

/** Maximum number of objects without an environment that a list names. */
const namedOthersMax = 100;

type WireEnvironment = MessageInitShape<typeof CloudEnvironmentSchema>;

/** An environment of a store. */
export interface StoredEnvironment {
  readonly name: string;
  readonly objects: number;
  /** Null if the store does not report it. */
  readonly changedMs: number | null;
  /** Any object of the environment, for its owner. */
  readonly sample: StoredObject;
}

/** The environments of a store, sorted by name, and the number of objects that belong to none. */
export interface StoredEnvironments {
  readonly environments: readonly StoredEnvironment[];
  readonly otherObjects: number;
  readonly firstOthers: readonly StoredObject[];
}

/** Groups objects by their environment. */
export async function storedEnvironmentsOf(objects: AsyncIterable<StoredObject>): Promise<StoredEnvironments> {
  const byName = new Map<string, StoredEnvironment>();
  let otherObjects = 0;
  const firstOthers: StoredObject[] = [];
  for await (const object of objects) {
    const { environment: name, changedMs } = object;
    if (name === null) {
      if (otherObjects++ < namedOthersMax) firstOthers.push(object);
      continue;
    }
    const known = byName.get(name);
    byName.set(name, {
      name,
      objects: (known?.objects ?? 0) + 1,
      changedMs: newest(known?.changedMs ?? null, changedMs),
      sample: known?.sample ?? object,
    });
  }
  return { environments: [...byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1)), otherObjects, firstOthers };
}

/** A page of the environments of a store. */
export interface StoredPage extends ReadResult {
  readonly environments: readonly WireEnvironment[];
  /** The last name on the page; null if it is the last page. */
  readonly next: string | null;
  readonly otherObjects: number;
  readonly firstOthers: readonly SkippedObject[];
}

interface PageRequest {
  readonly after: string;
  readonly size: number;
  readonly clusterId: string;
  /** Whether the caller may know the names of objects with these stamps. Null: it may know all. */
  readonly areListable: ((stamps: readonly (readonly Stamp[])[]) => Promise<readonly boolean[]>) | null;
}

/** Collects the page after an environment. Reads only the owners that it needs, because some stores need a call for each. */
export async function storedPageOf(
  objects: AsyncIterable<StoredObject>,
  { after, size, clusterId, areListable }: PageRequest,
): Promise<StoredPage> {
  const listableOf = async <T extends Pick<StoredEnvironment, 'sample'>>(items: readonly T[]) => {
    const stamped = items.map((item) => ({ ...item, stamps: [] as readonly Stamp[] }));
    await forEachConcurrently(stamped, async (item) => void (item.stamps = await item.sample.stamps()));
    const listable = await areListable?.(stamped.map(({ stamps }) => stamps));
    return stamped.filter((_item, at) => listable?.[at] ?? true);
  };
  const { environments, otherObjects, firstOthers } = await storedEnvironmentsOf(objects);
  const rest = environments.filter(({ name }) => name > after);
  const page: WireEnvironment[] = [];
  // A page ends with a name that it shows, because its token contains that name.
  while (page.length < size && rest.length > 0)
    for (const each of await listableOf(rest.splice(0, size - page.length)))
      page.push(wireEnvironmentOf(each, each.stamps, clusterId));
  const others = firstOthers.map((sample) => ({ sample }));
  const named = areListable === null ? others : await listableOf(others);
  return {
    environments: page,
    next: rest.length > 0 ? page.at(-1)!.name! : null,
    otherObjects: otherObjects - (others.length - named.length),
    firstOthers: named.map(({ sample: { key, problem } }) => ({ key, reason: problem ?? 'does not match the name template' })),
    itemCount: page.length + named.length,
  };
}

/** Converts an environment for a response. `stamps` are those of one of its objects. */
export function wireEnvironmentOf(
  { name, objects, changedMs }: Omit<StoredEnvironment, 'sample'>,
  stamps: readonly Stamp[],
  clusterId: string,
): WireEnvironment {
  const stamp = stamps.at(-1);
  return {
    name,
    objectCount: BigInt(objects),
    ...(changedMs === null ? {} : { changeTime: timestampFromMs(changedMs) }),
    ...(stamp === undefined || !isMirrorStamp(stamp) ? {} : { owner: ownerOf(stamp, clusterId), mirror: stamp.mirror }),
  };
}

/** Whether a mirror wrote the object. Users write objects with a stamp too. */
export function isMirrorStamp({ mirror }: Stamp): boolean {
  return mirror !== userOwner;
}

function ownerOf(stamp: Stamp, clusterId: string): CloudOwner {
  if (stamp.mirror === '') return CloudOwner.UNKNOWN_MIRROR;
  return stamp.clusterId === clusterId ? CloudOwner.MIRROR : CloudOwner.OTHER_CLUSTER;
}

function newest(a: number | null, b: number | null): number | null {
  return a === null || b === null ? (a ?? b) : Math.max(a, b);
}
