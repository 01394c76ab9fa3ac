import { isLostStamp, type LostHistory, type MirrorDefinition, type Stamp } from '@env-cli/mirroring';
import { type CloudProvider, contentHash, type ReadCalls, type StoredObject } from '@env-cli/outbox';
import { forEachConcurrently } from '@env-cli/provider-common';

import type { OpenStore } from './store-session.ts';
import { isMirrorStamp } from './stored-environments.ts';

/** An object of an environment at the target of a mirror in a restored cluster. */
export interface TracedObject {
  readonly object: StoredObject;
  /** The stamp of its value. Null if no mirror of this cluster has written the object. */
  readonly stamp: Stamp | null;
  /** Whether the object has exactly the value of its stamp. */
  readonly isIntact: boolean;
  readonly isLost: boolean;
}

/** The value of a variable at a revision that a restore has lost. */
export interface LostValue {
  readonly name: string;
  /** UTF-8. */
  readonly value: Uint8Array;
  readonly key: string;
  readonly revision: number;
  /** Whether the variable was a secret. Null if the mirror delivers secrets and plain values in the same way. */
  readonly secret: boolean | null;
  readonly isUnencrypted: boolean;
}

/** What the lost revisions have left of an environment at one target. */
export interface TargetTraces {
  readonly definition: MirrorDefinition;
  readonly provider: Pick<CloudProvider, 'render'>;
  readonly objects: readonly TracedObject[];
  readonly lost: readonly LostValue[];
  /** The lost values of another target whose objects the mirror has deleted here. Absent if that was not examined. */
  readonly deleted?: readonly DeletedValue[];
}

/** A deleted object that still has the stamp of its last write. */
export interface DeletedValue {
  /** The name of the variable at the other target. */
  readonly name: string;
  readonly revision: number;
  readonly hadSameValue: boolean;
}

interface TracedPlace {
  readonly definition: MirrorDefinition;
  /** The id in the stamps that the mirrors of this cluster write there. */
  readonly clusterId: string;
  readonly environment: string;
  /** Null: no object counts as that of a lost revision. */
  readonly history: LostHistory | null;
}

export async function tracesOf(
  objects: readonly StoredObject[],
  store: Pick<OpenStore, 'provider' | 'context'>,
  { definition, clusterId, environment, history }: TracedPlace,
): Promise<TargetTraces> {
  const { provider, context } = store;
  const stampsByObject = new Map<StoredObject, readonly Stamp[]>();
  await forEachConcurrently(objects, async (object) => void stampsByObject.set(object, await object.stamps()));
  // Some stores keep only a hash of the owner. A workload has a stamp for each of its environments.
  const isOurs = (stamp: Stamp): boolean =>
    stamp.mirror === '' || (isMirrorStamp(stamp) && stamp.clusterId === clusterId && stamp.environment === environment);
  const lost: LostValue[] = [];
  const traced = objects.map((object): TracedObject => {
    const { key, mirroredNames } = object;
    const all = stampsByObject.get(object)!;
    const stamps = mirroredNames !== undefined || all.slice(-1).every(isOurs) ? all.filter(isOurs) : [];
    const variables = (object.variables ?? []).filter(({ name }) => mirroredNames?.includes(name) ?? true);
    const [asSecret, asPlain] = [true, false].map((secret) => {
      const content =
        variables.length === 0
          ? null
          : provider.render(
              environment,
              variables.map((each) => ({ ...each, secret })),
            )[0]?.content;
      return content?.kind === 'value' ? contentHash(context.hash, content.bytes, content.attributes ?? '') : null;
    });
    // A stamp can be written before its value.
    const matching = stamps.findLast(({ valueHash }) => valueHash === asSecret || valueHash === asPlain);
    const stamp = matching ?? stamps.at(-1) ?? null;
    const isLost = stamp !== null && history !== null && isLostStamp(stamp, history);
    // One secret is enough to encrypt an object with several variables. An adopted object keeps its type.
    const showsMark = asSecret !== asPlain && stamp?.origin !== 'adopted' && (variables.length === 1 || !object.secret);
    const secret = definition.variables === undefined ? (showsMark ? object.secret : null) : definition.variables === 'secret';
    if (isLost)
      for (const { name, value } of variables)
        lost.push({ name, value, key, revision: stamp.revision, secret, isUnencrypted: !object.secret });
    return { object, stamp, isIntact: matching !== undefined, isLost };
  });
  return { definition, provider, objects: traced, lost };
}

/** Finds the values that a lost revision has written to this target and a later one has removed. Not all stores keep such a trace. */
export async function deletedAmong(
  values: readonly LostValue[],
  { provider, context, calls }: Pick<OpenStore, 'provider' | 'context'> & { readonly calls: ReadCalls },
  { definition, environment, history }: TracedPlace,
): Promise<DeletedValue[]> {
  // Another mark deletes an object of such a mirror too.
  if (history === null || definition.variables !== undefined || provider.limits.platform !== undefined) return [];
  const rendered = values.flatMap(({ name, value }) =>
    provider.render(environment, [{ name, value, secret: true }]).flatMap(({ key, content }) => {
      if (content.kind !== 'value') return [];
      return { key, name, hash: contentHash(context.hash, content.bytes, content.attributes ?? '') };
    }),
  );
  if (rendered.length === 0) return [];
  const { keys } = await provider.read(environment, [...new Set(rendered.map(({ key }) => key))], calls);
  const stamps = new Map(
    keys.flatMap((found) => (found.valueHash === null && !found.landed ? [[found.key, found.stamps.at(-1)] as const] : [])),
  );
  return rendered.flatMap(({ key, name, hash }) => {
    const stamp = stamps.get(key);
    return stamp && isLostStamp(stamp, history) ? { name, revision: stamp.revision, hadSameValue: stamp.valueHash === hash } : [];
  });
}
