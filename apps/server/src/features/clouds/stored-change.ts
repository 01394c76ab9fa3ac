import type { ObservedKey, Stamp, Step, StepResult } from '@env-cli/mirroring';
import { contentHash, type PlainVariable, type RenderedKey, type StoredObject, type UserContext } from '@env-cli/outbox';
import { encodeUtf8 } from '@env-cli/support';

import { invalid, Refused } from '../../calls/errors/refusal.ts';
import type { OpenStore, ReadObjects } from './store-session.ts';
import { assertImportable, type StoredContent, storedContentOf } from './stored-content.ts';
import { isMirrorStamp, storedEnvironmentsOf } from './stored-environments.ts';

/** An open store, and the stamp for what a user writes to it. */
export interface ChangeableStore extends OpenStore {
  readonly environment: string;
  /** The newest revision of the cluster, for stamps. */
  readonly revision: number;
  /** The existing mirrors, as stamps name them. */
  readonly mirrors: ReadonlySet<string>;
}

/** The changes of a user. */
export interface StoredChange {
  readonly set: readonly PlainVariable[];
  readonly unset: readonly string[];
}

const unassigned = 'exists, but neither its name nor a stamp shows that it belongs to this environment: change it in the store';

/** A version of the content. It is a keyed hash, so that it does not reveal short values. */
export function versionOf(
  { variables, unreadableKeys }: Pick<StoredContent, 'variables' | 'unreadableKeys'>,
  { hash }: UserContext,
): string {
  const parts = variables.map(({ key, name, value }) => [key, name, hash(value)]);
  return hash(encodeUtf8(JSON.stringify([parts, unreadableKeys]))).slice(0, 32);
}

/** Creates an environment. Throws {@link Refused} if the store has an object of it. */
export async function createStored(store: ChangeableStore, objects: ReadObjects, set: readonly PlainVariable[]): Promise<void> {
  const { environment } = store;
  if ((await storedEnvironmentsOf(objects(environment, false))).environments.length > 0) {
    throw new Refused({ code: 'stored-environment-exists', environment });
  }
  const keys = renderedKeys(store, set).map(({ key }) => key);
  const found = await observedKeys(store, keys);
  if (keys.some((key) => (found.get(key)?.valueHash ?? null) !== null)) {
    throw new Refused({ code: 'stored-environment-exists', environment });
  }
  await applyChange(store, { variables: [] }, { set, unset: [] }, found);
}

/** Changes an environment that no mirror owns, if it still has the version that the user has seen. */
export async function updateStored(
  store: ChangeableStore,
  objects: ReadObjects,
  { set, unset, version }: StoredChange & { readonly version: string },
): Promise<void> {
  const keys = renderedKeys(store, set).map(({ key }) => key);
  // The keys are read before the values. A later change therefore lets the write fail.
  keys.push(...(await ownKeys(store, objects)));
  const found = await observedKeys(store, keys);
  const content = await ownContent(store, objects, version);
  assertNoneOfOthers(store, content, found);
  const converted = content.variables.find(({ isConverted }) => isConverted);
  if (converted !== undefined) {
    throw unfit(
      store,
      `${converted.key} has a number or boolean in ${converted.name}, and a change would make it a string: change it in the store`,
    );
  }
  const unknown = unset.find((name) => !content.variables.some((variable) => variable.name === name));
  if (unknown !== undefined) throw invalid('unset', `the environment has no variable ${unknown}`);
  if (set.length === 0 && content.variables.every(({ name }) => unset.includes(name))) {
    throw invalid('unset', 'must leave a variable: delete the environment instead');
  }
  const secrets = new Map(content.variables.map(({ name, secret }) => [name, secret]));
  const kept = set.map((variable) => ({ ...variable, secret: secrets.get(variable.name) ?? variable.secret }));
  await applyChange(store, content, { set: kept, unset: unset }, found);
}

/** Deletes an environment that no mirror owns, if it still has the version that the user has seen. */
export async function deleteStored(store: ChangeableStore, objects: ReadObjects, version: string): Promise<void> {
  const keys = await ownKeys(store, objects);
  const found = await observedKeys(store, keys);
  await ownContent(store, objects, version);
  await deleteKeys(store, keys, found);
}

/**
 * Whether an object certainly belongs to its environment. With a name template without `{environment}`, only a stamp shows that: an object
 * without one is listed for every environment, even for one that does not exist.
 */
function isOwnObject({ environment }: StoredObject): boolean {
  return environment !== null;
}

async function ownKeys({ environment }: ChangeableStore, objects: ReadObjects): Promise<string[]> {
  const keys: string[] = [];
  for await (const object of objects(environment, false)) if (isOwnObject(object)) keys.push(object.key);
  return keys;
}

/**
 * The content that a user can change. Throws {@link Refused} if there is none, if the cluster could not store it, or if the store has another
 * version than the user has seen.
 */
async function ownContent(store: ChangeableStore, objects: ReadObjects, expected: string): Promise<StoredContent> {
  const { environment } = store;
  const content = await storedContentOf(environment, objects(environment, true));
  if (versionOf(content, store.context) !== expected) throw changed(store);
  const own = content.objects.filter(isOwnObject);
  if (own.length === 0) throw unfit(store, `${content.objects[0]!.key} ${unassigned}`);
  const keys = new Set(own.map(({ key }) => key));
  const ownPart = {
    objects: own,
    variables: content.variables.filter(({ key }) => keys.has(key)),
    unreadableKeys: content.unreadableKeys.filter((key) => keys.has(key)),
  };
  assertImportable(ownPart, environment);
  return ownPart;
}

/** Throws {@link Refused} if a key of the change exists and does not belong to the environment. */
function assertNoneOfOthers(store: ChangeableStore, { objects }: StoredContent, found: ReadonlyMap<string, ObservedKey>): void {
  const own = new Set(objects.map(({ key }) => key));
  for (const { key, valueHash } of found.values()) {
    if (valueHash !== null && !own.has(key)) throw unfit(store, `${key} ${unassigned}`);
  }
}

/**
 * Reads keys before a change. The change fails if one of them is different later. Throws {@link Refused} if a mirror owns one of them.
 */
async function observedKeys(store: ChangeableStore, keys: readonly string[]): Promise<ReadonlyMap<string, ObservedKey>> {
  const { provider, calls, environment } = store;
  const observed = await provider.read(environment, [...new Set(keys)], calls);
  for (const { stamps, remark, key } of observed.keys) {
    const owner = stamps.find(isMirrorStamp);
    if (owner !== undefined) {
      const isDeleted =
        owner.clusterId === store.context.owner.clusterId && owner.mirror !== '' && !store.mirrors.has(owner.mirror);
      throw new Refused({ code: 'stored-environment-owned', environment, mirror: owner.mirror, ...(isDeleted && { isDeleted }) });
    }
    if (remark !== undefined) throw unfit(store, `${key}: ${remark}`);
  }
  return new Map(observed.keys.map((key) => [key.key, key]));
}

/** Renders variables. Throws {@link Refused} if the store does not accept one of them. */
function renderedKeys(store: ChangeableStore, variables: readonly PlainVariable[]): readonly RenderedKey[] {
  const rendered = store.provider.render(store.environment, variables);
  for (const { content } of rendered) {
    if (content.kind !== 'refused') continue;
    const [refusal] = content.refusals;
    throw unfit(store, refusal === undefined ? content.reason : `${refusal.variable}: ${refusal.reason}`);
  }
  return rendered;
}

/** Writes the keys that contain changed variables, and then deletes the keys of removed ones. */
async function applyChange(
  store: ChangeableStore,
  content: Pick<StoredContent, 'variables'>,
  { set, unset }: StoredChange,
  found: ReadonlyMap<string, ObservedKey>,
): Promise<void> {
  const removed = new Set([...unset, ...set.map(({ name }) => name)]);
  const kept = content.variables.filter(({ name }) => !removed.has(name));
  const before = new Map(renderedKeys(store, content.variables).map((key) => [key.key, key]));
  const changedKeys = new Set(content.variables.filter(({ name }) => removed.has(name)).map(({ key }) => key));
  const all = renderedKeys(
    store,
    [...kept, ...set].toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  );
  const wanted = all.filter(({ key, variables }) => changedKeys.has(key) || variables.some((name) => removed.has(name)));
  for (const key of wanted) assertSameForm(store, key, before.get(key.key), found.get(key.key));
  const steps = wanted.map((key) => writeOf(store, key, found.get(key.key) ?? null));
  await execute(store, steps);
  // A key in another spelling than the rendered one would otherwise stay beside the new key.
  const left = new Set(all.map(({ key }) => key));
  const unwanted = [...changedKeys].filter((key) => !left.has(key));
  await deleteKeys(store, unwanted, found);
}

/**
 * Deletes keys as they were found. Stores delete only keys with a stamp, so that unmarked keys get one first. The mark fails if a key has
 * changed.
 */
async function deleteKeys(
  store: ChangeableStore,
  keys: readonly string[],
  found: ReadonlyMap<string, ObservedKey>,
): Promise<void> {
  const present = keys.flatMap((key) => found.get(key) ?? []).filter(({ valueHash }) => valueHash !== null);
  const unmarked = present.filter(({ stamps }) => stamps.length === 0);
  await execute(
    store,
    unmarked.map((key) => ({ kind: 'mark', key: key.key, variables: [], stamp: stampOf(store, key.valueHash!), found: key })),
  );
  const marked = unmarked.length === 0 ? found : await observedKeys(store, keys);
  if (present.some(({ key, valueHash }) => marked.get(key)?.valueHash !== valueHash)) throw changed(store);
  await execute(
    store,
    present.map(({ key }) => ({ kind: 'delete', key, found: marked.get(key)! })),
  );
}

/**
 * Refuses to change how the store keeps a value. Parameter Store, for example, can change the type of a parameter only by deleting it.
 */
function assertSameForm(store: ChangeableStore, next: RenderedKey, before?: RenderedKey, found?: ObservedKey): void {
  if (next.content.kind !== 'value' || (next.content.attributes ?? '') === '' || found === undefined || found.valueHash === null)
    return;
  const bytes = before?.content.kind === 'value' ? before.content.bytes : new Uint8Array();
  if (contentHash(store.context.hash, bytes, next.content.attributes!) === found.valueHash) return;
  throw unfit(store, `${next.key} has another type or format than ${next.content.attributes}: change it in the store`);
}

function writeOf(store: ChangeableStore, { key, variables, content }: RenderedKey, found: ObservedKey | null): Step {
  if (content.kind !== 'value') throw unfit(store, content.reason);
  const { bytes, attributes = '' } = content;
  const stamp = stampOf(store, contentHash(store.context.hash, bytes, attributes));
  return { kind: 'write', key, bytes, attributes, variables, stamp, found };
}

function stampOf({ context, environment, revision }: ChangeableStore, valueHash: string): Stamp {
  return { ...context.owner, epoch: context.epoch, environment, revision, valueHash };
}

async function execute(store: ChangeableStore, steps: readonly Step[]): Promise<void> {
  if (steps.length === 0) return;
  const results = await store.provider.apply(steps, store.calls);
  const failed = results.find(({ failure }) => failure !== null);
  if (failed === undefined) return;
  const done = results.filter(({ failure }) => failure === null).length;
  if (failed.failure?.class === 'conflict' && done === 0) throw changed(store);
  throw new Refused({ code: 'store-unwritten', problem: problemOf(failed), done, all: results.length });
}

function problemOf({ key, failure }: StepResult): string {
  return `${key}: ${failure?.message ?? ''}`;
}

function changed({ environment }: ChangeableStore): Refused {
  return new Refused({ code: 'stored-environment-changed', environment });
}

function unfit({ environment }: ChangeableStore, problem: string): Refused {
  return new Refused({ code: 'stored-environment-unfit', environment, problem });
}
