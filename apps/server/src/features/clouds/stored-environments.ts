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
  readonly firstOthers: readonly SkippedObject[];
}

/** Groups objects by their environment. */
export async function storedEnvironmentsOf(objects: AsyncIterable<StoredObject>): Promise<StoredEnvironments> {
  const byName = new Map<string, StoredEnvironment>();
  let otherObjects = 0;
  const firstOthers: SkippedObject[] = [];
  for await (const object of objects) {
    const { environment: name, changedMs } = object;
    if (name === null) {
      if (otherObjects++ < namedOthersMax)
        firstOthers.push({ key: object.key, reason: object.problem ?? 'does not match the name template' });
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

/** Collects the page after an environment. Reads the owners of its environments, because some stores need a call for each. */
export async function storedPageOf(
  objects: AsyncIterable<StoredObject>,
  { after, size, clusterId }: { readonly after: string; readonly size: number; readonly clusterId: string },
): Promise<StoredPage> {
  const { environments, otherObjects, firstOthers } = await storedEnvironmentsOf(objects);
  const rest = environments.filter(({ name }) => name > after);
  const page = rest.slice(0, size);
  const owners = new Map<string, readonly Stamp[]>();
  await forEachConcurrently(page, async ({ name, sample }) => void owners.set(name, await sample.stamps()));
  return {
    environments: page.map((environment) => wireEnvironmentOf(environment, owners.get(environment.name) ?? [], clusterId)),
    next: rest.length > size ? page.at(-1)!.name : null,
    otherObjects,
    firstOthers,
    itemCount: page.length + firstOthers.length,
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
