import { isLostStamp, matchesLabels, type MirrorDefinition, readMirror, type RestoreFacts, type Stamp } from '@env-cli/mirroring';
import type { StoredObject } from '@env-cli/outbox';
import { forEachConcurrently } from '@env-cli/provider-common';
import { FederationReader } from '@env-cli/regions';

import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { restoreFactsOf } from '../mirrors/restores.ts';
import { clusterEnvironmentOf } from './differences.ts';
import { contentOf, type StoredContent } from './stored-content.ts';
import { isMirrorStamp } from './stored-environments.ts';

type Labels = Readonly<Record<string, string>>;

/** An import from the target of a mirror, which can bring back values that a restore has lost. */
export interface Rescue {
  readonly restore: RestoreFacts;
  /** The labels that the environment lacks for the mirror to select it. */
  readonly labels: Labels;
  /** The revision of the last change of each variable. */
  readonly revisions: ReadonlyMap<string, number>;
  /** 0 if the environment does not exist. */
  readonly modifyRevision: number;
}

export function rescueOf(
  snapshot: Snapshot,
  namespace: string,
  definition: MirrorDefinition,
  environment: string,
): Rescue | null {
  const { tables } = snapshot;
  const mirror = readMirror(tables, namespace, definition.name);
  if (mirror?.definition.targetKey !== definition.targetKey) return null;
  const restore = restoreFactsOf(tables, new FederationReader().read(tables), mirror, environment);
  if (restore === null) return null;
  const found = clusterEnvironmentOf(snapshot, namespace, environment);
  const labels = definition.labels.flatMap((each) => {
    if (matchesLabels([each], found?.labels() ?? []) || (each.kind !== 'has' && each.kind !== 'in')) return [];
    return [[each.key, each.kind === 'in' ? each.values[0]! : 'true'] as const];
  });
  const revisions = new Map<string, number>();
  for (const cursor = found?.variables(); cursor?.next();) revisions.set(cursor.name, cursor.changedRevision);
  return { restore, revisions, labels: Object.fromEntries(labels), modifyRevision: found?.modifyRevision ?? 0 };
}

/** Removes the values that are older than those of the cluster. Returns the labels only if a lost revision has written an object. */
export async function rescuedContentOf(
  content: StoredContent,
  { restore, labels, revisions }: Rescue,
  clusterId: string,
): Promise<{ readonly content: StoredContent; readonly labels: Labels; readonly hasLost: boolean }> {
  const stamps = new Map<StoredObject, Stamp>();
  await forEachConcurrently(content.objects, async (object) => {
    const stamp = (await object.stamps()).at(-1);
    // Some stores keep only a hash of the owner.
    if (
      stamp !== undefined &&
      stamp.epoch < restore.epoch &&
      isMirrorStamp(stamp) &&
      (stamp.clusterId === clusterId || stamp.mirror === '')
    )
      stamps.set(object, stamp);
  });
  const objects = content.objects.map((object) => {
    const stamp = stamps.get(object);
    if (stamp === undefined || object.variables === null) return object;
    return {
      ...object,
      variables: object.variables.filter(
        ({ name }) => !restore.changed.has(name) && (revisions.get(name) ?? 0) <= stamp.revision,
      ),
    };
  });
  const hasLost = [...stamps.values()].some((stamp) => isLostStamp(stamp, restore));
  return { content: contentOf(objects), labels: hasLost ? labels : {}, hasLost };
}
