import {
  hiddenChangeHold,
  type Hold,
  isLostStamp,
  isOwnFor,
  isReplaced,
  lostChangesHold,
  type ObservedKey,
  type PlanRequest,
  type RestoreFacts,
  type Stamp,
  type WantedKey,
} from '@env-cli/mirroring';
import { equalBytes } from '@env-cli/support';

import { keysOf } from './earlier-keys.ts';
import type { DeliveryContext, Job } from './job.ts';
import { type CloudProvider, contentHash, type ReadCalls } from './provider.ts';

type RestoredJob = Job & { readonly restore: RestoreFacts };

/** Maximum number of environments that are read to learn whether a target has survived. */
const sampledEnvironmentsMax = 20;

/** Each worker has its own provider, and so asks once. */
const survivals = new WeakMap<CloudProvider, Promise<boolean>>();

/** Finds the keys that lost revisions have written or removed, and that a delivery of the restored state would change. */
export async function lostChangesOf(
  context: DeliveryContext,
  job: RestoredJob,
  request: PlanRequest,
  calls: ReadCalls,
): Promise<ReadonlyMap<string, Hold>> {
  const { writer, source, observed, unstampedKeys } = request;
  const { restore } = job;
  const choice = context.mirror.definition.variables;
  const holds = new Map<string, Hold>();
  const hold = (key: string, newer: readonly string[] | null, missing: readonly string[] = []): void => {
    // An import does not count: the removal can be newer than the value that another target has kept.
    const removed = missing.filter((name) => !isReplaced(name, undefined, restore) && !(choice && restore.marked.has(name)));
    const found = lostChangesHold(writer, { newer, removed, choice }, restore);
    if (found !== null) holds.set(key, found);
  };
  const wantedKeys = new Map(source.kind === 'wanted' ? source.keys.map((each) => [each.key, each]) : []);
  const releases = source.kind === 'left' && !source.isDeleted ? new Map<string, number>() : replacedKeysOf(context, job, writer);

  for (const found of observed.keys) {
    const { key, valueHash, stamps, isDisabled } = found;
    const wanted = wantedKeys.get(key);
    if (!isOwnFor(stamps.at(-1), writer, writer.environment) && !unstampedKeys?.has(key)) continue;
    // A stamp can be written before its value.
    const stamp = stamps.findLast((each) => each.valueHash === valueHash) ?? stamps.at(-1);
    if (valueHash === null && !isDisabled) {
      if (found.landed || stamp === undefined || stamp.epoch >= restore.epoch || wanted?.content.kind !== 'value') continue;
      const isImported = isLostStamp(stamp, restore) && wanted.variables.some((name) => restore.replaced.has(name));
      const isUnreported = isImported || stamp.revision > restore.reportedRevision;
      hold(key, [], isUnreported ? wanted.variables : wanted.variables.filter((name) => restore.delivered.has(name)));
      continue;
    }
    // Without its stamp, another value can be that of a lost revision too.
    if (!(stamp === undefined ? unstampedKeys?.get(key) === 'changed' : isLostStamp(stamp, restore))) continue;
    if (wanted === undefined) {
      if ((releases.get(key) ?? -1) < (stamp?.revision ?? Infinity)) hold(key, null);
    } else if (!isDisabled && (wanted.content.kind !== 'value' || wanted.content.hash !== valueHash)) {
      const { newer, missing } = await differencesOf(context, job, { writer, found, stamp, wanted }, calls);
      hold(key, newer, missing);
    }
    if (found.isHidden && holds.has(key)) holds.set(key, hiddenChangeHold(writer));
  }

  const existing = new Set(observed.keys.map(({ key }) => key));
  const absent = [...wantedKeys.values()].filter(
    ({ key, content, variables }) =>
      !existing.has(key) && content.kind === 'value' && variables.some((name) => restore.delivered.has(name)),
  );
  // A deployment by another program also removes the variables of a workload.
  if (absent.length === 0 || context.provider.limits.platform !== undefined) return holds;
  // Only the first comparison finds removals. A later deletion is drift, and later changes can replace the last object from before the restore.
  const { kept } = restore;
  if (kept === null && !hasEarlierObject(observed.keys, writer, restore) && !(await hasSurvived(context, writer, restore, calls)))
    return holds;
  const isRemoved = (name: string): boolean => restore.delivered.has(name) && (kept?.has(name) ?? true);
  for (const { key, variables } of absent) hold(key, [], variables.filter(isRemoved));
  return holds;
}

/** The newest lost revision that is replaced, for the key of each replaced variable. */
function replacedKeysOf(
  context: DeliveryContext,
  { restore }: RestoredJob,
  { environment }: Pick<Stamp, 'environment'>,
): Map<string, number> {
  const keys = new Map<string, number>();
  for (const [name, revision] of restore.replaced)
    for (const key of keysOf(context, environment, [name])) keys.set(key, Math.min(revision, keys.get(key) ?? Infinity));
  return keys;
}

/** A key that a lost revision has written, and that does not have its wanted content. */
interface LostKey {
  readonly writer: Pick<Stamp, 'environment'>;
  readonly found: ObservedKey;
  readonly stamp: Stamp | undefined;
  readonly wanted: WantedKey;
}

/** An object with several variables must stay while any of its values is neither in the cluster nor replaced on purpose. */
async function differencesOf(
  { provider, hash }: DeliveryContext,
  { restore, variables = [] }: RestoredJob,
  { writer, found, stamp, wanted }: LostKey,
  calls: ReadCalls,
): Promise<{ readonly newer: readonly string[] | null; readonly missing: readonly string[] }> {
  const isNeeded = (name: string): boolean => !isReplaced(name, stamp, restore);
  const stored = await provider.imported?.(found.key, found, wanted.variables, calls);
  if (stored == null) return { newer: wanted.variables.length === 0 ? null : wanted.variables.filter(isNeeded), missing: [] };
  const present = new Map(variables.map((variable) => [variable.name, variable]));
  const hasOtherMark = (name: string): boolean => {
    if (wanted.variables.length > 1 || restore.marked.has(name)) return false;
    const variable = present.get(name)!;
    const content = provider.render(writer.environment, [{ ...variable, secret: !variable.secret }])[0]?.content;
    return content?.kind === 'value' && contentHash(hash, content.bytes, content.attributes ?? '') === found.valueHash;
  };
  const differs = (name: string, value: Uint8Array): boolean =>
    !present.has(name) || !equalBytes(present.get(name)!.value, value) || hasOtherMark(name);
  const refusals = wanted.content.kind === 'value' ? (wanted.content.missing?.refusals ?? []) : wanted.content.refusals;
  const accounted = new Set([...stored.map(({ name }) => name), ...refusals.map(({ variable }) => variable)]);
  return {
    newer: stored.flatMap(({ name, value }) => (isNeeded(name) && differs(name, value) ? name : [])),
    missing: wanted.variables.filter(
      (name) => stamp !== undefined && !accounted.has(name) && (restore.unchanged.has(name) || restore.delivered.has(name)),
    ),
  };
}

/** In a store that deletes without a trace, only other objects from before the restore tell a removal from the loss of the whole target. */
function hasSurvived(
  { provider }: DeliveryContext,
  owner: PlanRequest['writer'],
  restore: RestoreFacts,
  calls: ReadCalls,
): Promise<boolean> {
  const search = async (): Promise<boolean> => {
    let count = 0;
    for await (const environment of provider.ownedEnvironments(calls)) {
      if (hasEarlierObject((await provider.read(environment, [], calls)).keys, { ...owner, environment }, restore)) return true;
      if (++count === sampledEnvironmentsMax) break;
    }
    return false;
  };
  const survival =
    survivals.get(provider) ??
    search().catch((error: unknown) => {
      survivals.delete(provider);
      throw error;
    });
  survivals.set(provider, survival);
  return survival;
}

function hasEarlierObject(keys: readonly ObservedKey[], owner: PlanRequest['writer'], { epoch }: RestoreFacts): boolean {
  return keys.some(({ stamps, valueHash }) => {
    const stamp = stamps.at(-1);
    return valueHash !== null && isOwnFor(stamp, owner, owner.environment) && stamp.epoch < epoch;
  });
}
