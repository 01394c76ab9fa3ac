import {
  isLostStamp,
  isReplaced,
  matchesLabels,
  type MirrorDefinition,
  readMirror,
  type RestoreFacts,
  type Stamp,
} from '@env-cli/mirroring';
import type { StoredObject } from '@env-cli/outbox';
import { forEachConcurrently } from '@env-cli/provider-common';
import { FederationReader } from '@env-cli/regions';
import { shellWord } from '@env-cli/support';
import { CloudDifference } from '@env-cli/wire';

import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { restoreFactsOf } from '../mirrors/restores.ts';
import { clusterEnvironmentOf, type Difference } from './differences.ts';
import { contentOf, type SkippedObject, type StoredContent } from './stored-content.ts';
import { isMirrorStamp } from './stored-environments.ts';

type Labels = Readonly<Record<string, string>>;

/** An import from the target of a mirror, which can bring back values that a restore has lost. */
export interface Rescue {
  readonly restore: RestoreFacts;
  /** The labels that the environment lacks for the mirror to select it. */
  readonly labels: Labels;
  /** The variables that are inherited or come from a template. */
  readonly derived: ReadonlySet<string>;
  /** The revision of the last change of each variable that is unchanged since the backup. */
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
  const derived = new Set<string>();
  const revisions = new Map<string, number>();
  for (const cursor = found?.variables(); cursor?.next();) {
    if (cursor.changedRevision <= restore.gaps.at(-1)!.below) revisions.set(cursor.name, cursor.changedRevision);
    if (cursor.origin !== '') derived.add(cursor.name);
  }
  return { restore, derived, revisions, labels: Object.fromEntries(labels), modifyRevision: found?.modifyRevision ?? 0 };
}

/** Removes the values that are older than those of the cluster. Returns the labels only if a lost revision has written an object. */
export async function rescuedContentOf(
  content: StoredContent,
  { restore, labels, revisions }: Rescue,
  clusterId: string,
): Promise<{ readonly content: StoredContent; readonly labels: Labels; readonly lostRevision: number | null }> {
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
        ({ name }) => !isReplaced(name, stamp, restore) && (revisions.get(name) ?? 0) <= stamp.revision,
      ),
    };
  });
  const lost = [...stamps.values()].flatMap((stamp) => (isLostStamp(stamp, restore) ? stamp.revision : []));
  if (lost.length === 0) return { content: contentOf(objects), labels: {}, lostRevision: null };
  return { content: contentOf(objects), labels, lostRevision: Math.min(...lost) };
}

/** The derived variables that differ. A rescue skips them, because the lost change can be that of their source, or an override. */
export function derivedAmong(
  differences: readonly Difference[],
  { derived }: Rescue,
  place: { readonly environment: string; readonly mirror: string },
): SkippedObject[] {
  const command = `env-cli cloud get ${shellWord(place.environment)} --mirror ${place.mirror} --reveal`;
  const reason = `is inherited or a template. If it still differs after the import of its source, read it with \`${command}\`, and set it`;
  return differences.flatMap(({ name, difference }) =>
    difference === CloudDifference.CHANGED && derived.has(name) ? { key: name, reason } : [],
  );
}
