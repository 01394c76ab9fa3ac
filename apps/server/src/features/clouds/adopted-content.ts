import {
  type ChangedVariable,
  deliveredVariablesOf,
  hasAdoptedStore,
  type MirrorDefinition,
  readDelivery,
  readMirror,
  selectsVariable,
  soleEnvironmentOf,
  type Stamp,
} from '@env-cli/mirroring';
import { type CloudProvider, omitsEnvironments, type StoredObject } from '@env-cli/outbox';
import { forEachConcurrently } from '@env-cli/provider-common';

import type { OpenState } from '../../calls/reads/snapshot.ts';
import { recentNamesOf } from '../mirrors/delivery/removals.ts';
import { clusterEnvironmentOf } from './differences.ts';
import { contentOf, type SkippedObject, type StoredContent } from './stored-content.ts';

/** What a mirror knows about one environment. */
export interface AdoptedState {
  /** Whether `cloud adopt` has created the mirror. */
  readonly isAdopted: boolean;
  /** 0 if the environment does not exist. */
  readonly modifyRevision: number;
  readonly variables: ReadonlyMap<string, ChangedVariable>;
  /** The revision of the last complete delivery, or 0. */
  readonly deliveredRevision: number;
  /** The variables that a report names as written, or as drift. */
  readonly reported: ReadonlySet<string>;
  /** The variables since the last complete delivery, also removed ones. */
  readonly recent: ReadonlySet<string>;
}

export interface AdoptedContent {
  readonly content: StoredContent;
  readonly skipped: readonly SkippedObject[];
}

export function adoptedStateOf(
  snapshot: OpenState,
  namespace: string,
  definition: MirrorDefinition,
  environment: string,
): AdoptedState {
  const { tables } = snapshot;
  const mirror = readMirror(tables, namespace, definition.name);
  const row = mirror && readDelivery(tables, mirror.id, environment);
  const found = clusterEnvironmentOf(snapshot, namespace, environment);
  const variables = new Map<string, ChangedVariable>();
  for (const cursor = found?.variables(); cursor?.next();)
    if (selectsVariable(definition, cursor))
      variables.set(cursor.name, { name: cursor.name, secret: cursor.secret, changedRevision: cursor.changedRevision });
  return {
    isAdopted: hasAdoptedStore(definition),
    modifyRevision: found?.modifyRevision ?? 0,
    variables,
    deliveredRevision: row?.delivered?.revision ?? 0,
    reported: deliveredVariablesOf(row, [...variables.values()]),
    recent: new Set(mirror && recentNamesOf(tables, mirror, environment, {})),
  };
}

/**
 * Removes the objects that the adoption has left alone, so that they are no differences. For an import, it also removes the values that
 * the mirror has yet to replace or delete, because they would bring an old secret back. `isOwn` says whether a stamp shows such a value.
 */
export async function adoptedContentOf(
  { objects }: StoredContent,
  state: AdoptedState,
  purpose: 'comparison' | 'import',
  isOwn: (stamp: Stamp) => boolean = () => true,
): Promise<AdoptedContent> {
  const [kept, skipped]: [StoredObject[], SkippedObject[]] = [[], []];
  await forEachConcurrently(objects, async (object) => {
    const { key, variables } = object;
    const isKnown = !state.isAdopted || variables?.some(({ name }) => state.variables.has(name)) === true;
    const isDoubtful = purpose === 'import' && variables?.some(({ name }) => isUndelivered(name, state, 0)) === true;
    // Some stores need a call for each stamp.
    const stamp = isKnown && !isDoubtful ? undefined : (await object.stamps()).at(-1);
    if (!isKnown && stamp === undefined) skipped.push({ key, reason: 'is not adopted (see env-cli cloud adopt)' });
    else if (!isDoubtful || stamp === undefined || !isOwn(stamp)) kept.push(object);
    else {
      const { current = [], old = [] } = Object.groupBy(variables, ({ name }) =>
        isUndelivered(name, state, stamp.revision) ? 'old' : 'current',
      );
      if (old.length > 0)
        skipped.push({ key, reason: `lacks the cluster's change of ${old.map(({ name }) => name).join(', ')}` });
      if (current.length > 0) kept.push({ ...object, variables: current });
    }
  });
  return { content: contentOf(kept.toSorted(byKey)), skipped: skipped.toSorted(byKey) };
}

/** In a store without folders, only a stamp names the environment of a flat name, and a new version by another program can lack it. */
export async function* withSoleEnvironment(
  objects: AsyncIterable<StoredObject>,
  definition: MirrorDefinition,
  provider: CloudProvider,
): AsyncGenerator<StoredObject> {
  const environment = soleEnvironmentOf(definition);
  const isFlat = environment !== null && omitsEnvironments(provider, environment);
  const unstamped: StoredObject[] = [];
  for await (const object of objects) {
    if (isFlat && object.environment === null && !object.key.includes('/')) unstamped.push({ ...object, environment });
    else yield object;
  }
  // A list shows the owner of the first object.
  yield* unstamped;
}

/** A stamp can be written before its value, so a report must confirm it. */
export function isUndelivered(
  name: string,
  { variables, deliveredRevision, reported, recent }: AdoptedState,
  stampRevision: number,
): boolean {
  const changedRevision = variables.get(name)?.changedRevision;
  if (changedRevision === undefined) return recent.has(name);
  return changedRevision > deliveredRevision && (changedRevision > stampRevision || !reported.has(name));
}

function byKey(a: { readonly key: string }, b: { readonly key: string }): number {
  return a.key < b.key ? -1 : 1;
}
