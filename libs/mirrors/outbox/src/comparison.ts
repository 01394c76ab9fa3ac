import {
  type Claim,
  type ObservedKey,
  type ObservedTarget,
  originOf,
  outrankedBy,
  type Explanation,
  plan,
  type Plan,
  type PlanItem,
  type PlanRequest,
  protectedLeftoverReason,
  takeoverReason,
  type WantedKey,
} from '@env-cli/mirroring';

import { keysOf, recentKeysOf, unavailable, variablesHashesOf } from './earlier-keys.ts';
import type { DeliveryContext, Job } from './job.ts';
import { keptKeysOf } from './kept-keys.ts';
import { canLoseStamps, unstampedKeysOf } from './lost-stamps.ts';
import { yieldedKeysOf } from './precedence.ts';
import { contentHash, type ReadCalls } from './provider.ts';
import { renamedKeysOf } from './renamed-keys.ts';
import { intrusionOf, replacedKeysOf } from './sole-environment.ts';
import { inStoredForm, withExposed, withoutExposure } from './stored-form.ts';
import { withoutWithheld } from './withheld-keys.ts';

/** A plan, and the facts from which it was made. */
export interface Comparison {
  readonly request: PlanRequest;
  readonly planned: Plan;
  /** The keys that would be kept, had no person asked to overwrite them. */
  readonly overriddenKeys: ReadonlySet<string>;
}

/** Reads the target and plans a delivery. Writes nothing and does not check the delete brake. Rejects with a `TargetError`. */
export async function compareWithTarget(
  context: DeliveryContext,
  environment: string,
  job: Job,
  calls: ReadCalls,
): Promise<Comparison> {
  const facts = await planRequestOf(context, environment, job, calls);
  const keptKeys = new Map([...renamedKeysOf(facts), ...(await keptKeysOf(context, job, facts, calls))]);
  const request = context.isForced ? { ...facts, rewritesHidden: true } : { ...facts, keptKeys };
  const overriddenKeys = new Set(context.isForced ? keptKeys.keys() : []);
  const planned = plan(request);
  const createdKeys = await createdKeysOf(context, planned.kind === 'plan' ? planned.items : [], calls);
  if (createdKeys.size === 0) return { request, planned, overriddenKeys };
  return { request: { ...request, createdKeys }, planned: plan({ ...request, createdKeys }), overriddenKeys };
}

async function planRequestOf(context: DeliveryContext, environment: string, job: Job, calls: ReadCalls): Promise<PlanRequest> {
  const { mirror, cluster, provider, hash } = context;
  const { name, onDrift: drift, onLeave, adoption } = mirror.definition;
  const { source, delivered, hasDelivered, revision } = job;
  const writer = { ...cluster, mirror: `${mirror.namespace}/${name}`, environment, revision };
  const { list } = provider.limits;
  const policy = {
    drift,
    onLeave,
    delivered,
    hasDelivered,
    adoptsManaged: adoption?.managed ?? false,
    ...(list && { existing: list.existing, hasIndependentKeys: true }),
  };
  // The source is unknown, so the plan contains only that failure.
  if (source.kind === 'failed') return { ...policy, writer, source, observed: { keys: [] } };

  const wanted = await wantedKeysOf(context, job, calls);
  const wantedNames = new Set(wanted.map(({ key }) => key));
  // A list by tags omits the key of a removed variable if that key has lost its stamp.
  const mayRemove = (job.cause === 'due' || job.failedBefore) && (mirror.definition.layout !== 'blob' || wanted.length === 0);
  const unlisted =
    provider.limits.listsLate || (mayRemove && canLoseStamps(context, job)) ? await recentKeysOf(context, environment) : null;
  const read = await provider.read(environment, [...new Set([...wantedNames, ...(unlisted ?? [])])], calls, wanted);
  const observed = await withoutWithheld(context, writer, job, read);
  const claim: Claim = {
    writer,
    unstampedKeys: await unstampedKeysOf(context, environment, job, observed.keys),
    // A scan must not replace an object that programs may use. A change of the protected environment or a retry does.
    yieldedKeys: new Set([
      ...(job.cause === 'due' ? yieldedKeysOf(observed.keys, writer, job.protections) : []),
      ...(await replacedKeysOf(context, writer, observed)),
    ]),
    ...(mirror.home
      ? { followsHome: true, isInherited: job.isInherited }
      : { ownerlessKeys: await ownerlessKeysOf(context, writer, observed.keys) }),
  };
  const unwanted = observed.keys.filter(({ key }) => !wantedNames.has(key));
  const unselected = new Set(unwanted.length > 0 && job.unselected ? keysOf(context, environment, job.unselected) : []);
  const needsHistory = unwanted.some((found) => unselected.has(found.key) || originOf(found, claim) !== 'created');
  const recentKeys = new Set(needsHistory ? await recentKeysOf(context, environment, revision) : []);
  const newSecrets = new Set(needsHistory && hasDelivered && job.newSecrets ? keysOf(context, environment, job.newSecrets) : []);
  // The report says nothing about the keys of another epoch.
  for (const { key, stamps } of unwanted) if (newSecrets.has(key) && stamps.at(-1)?.epoch === writer.epoch) recentKeys.add(key);
  const adopted = new Map(
    observed.keys.flatMap((found) => (originOf(found, claim) === 'adopted' ? [[found.key, found] as const] : [])),
  );
  const secrets = new Set(job.variables?.flatMap((variable) => (variable.secret ? variable.name : [])));
  const rules = { hash, secrets, encrypts: adoption?.encrypt ?? false };
  const readable = new Map(observed.keys.flatMap((found) => (found.readable ? [[found.key, found] as const] : [])));
  const keys = wanted
    .map((key) => withoutExposure(inStoredForm(key, adopted.get(key.key), rules), adopted.get(key.key), secrets))
    .map((key) => withExposed(key, readable.get(key.key), secrets));
  const driftedKeys = await driftedKeysOf(
    context,
    environment,
    job,
    keys.flatMap(
      ({ key, content }) => (content.kind === 'value' && content.hash !== adopted.get(key)?.valueHash && adopted.get(key)) || [],
    ),
  );
  const intrusion = await intrusionOf(context, writer, { job, observed }, calls);
  const forbidden =
    (await prohibitionOf(context, environment, job, observed)) ?? (intrusion === null ? null : { reason: intrusion });
  return {
    ...policy,
    ...claim,
    ...(forbidden !== null && { forbidden }),
    observed,
    recentKeys,
    ...(unselected.size > 0 && { unselected: { keys: unselected, areSecrets: mirror.definition.variables === 'plain' } }),
    driftedKeys,
    source: source.kind === 'wanted' ? { kind: 'wanted', keys } : source,
  };
}

/** Why a protection forbids changes at the target for an environment; null if none does. */
async function prohibitionOf(
  { precedence, mirror }: DeliveryContext,
  environment: string,
  { cause, kind, protections, isProtectedLeftover }: Job,
  { sharers = [], takesVariables }: ObservedTarget,
): Promise<Explanation | null> {
  if (isProtectedLeftover) return { reason: protectedLeftoverReason };
  const superior = await precedence.superiorOf(environment, protections, sharers).catch(unavailable);
  if (superior !== null) return outrankedBy(superior, kind);
  // Otherwise an upgrade or a new protection would give a running program other values.
  return takesVariables && cause !== 'due' ? { reason: takeoverReason(mirror.definition.name, environment) } : null;
}

/** Also renders the keys that can only be written in part. */
async function wantedKeysOf(
  { hash }: DeliveryContext,
  { source, partial }: Job,
  calls: ReadCalls,
): Promise<readonly WantedKey[]> {
  if (source.kind !== 'wanted') return [];
  if (partial.size === 0) return source.keys;
  const keys: WantedKey[] = [];
  for (const key of source.keys) {
    const rendered = await partial.get(key.key)?.(calls);
    if (rendered === undefined) keys.push(key);
    else {
      const { bytes, attributes = '', reason, refusals } = rendered;
      const missing = { reason, refusals };
      keys.push({ ...key, content: { kind: 'value', bytes, attributes, hash: contentHash(hash, bytes, attributes), missing } });
    }
  }
  return keys;
}

/** A new home cannot check the hashes of an earlier one. It recognises a pending change by the old value in the history instead. */
async function driftedKeysOf(
  context: DeliveryContext,
  environment: string,
  { isInherited, earlierRevisions }: Job,
  different: readonly ObservedKey[],
): Promise<ReadonlySet<string>> {
  if (!isInherited || earlierRevisions === undefined) return new Set();
  const unknown = new Map(different.map(({ key, form, valueHash }) => [key, form?.variablesHash ?? valueHash]));
  for (const revision of earlierRevisions) {
    if (unknown.size === 0) break;
    const variables = await context.source.earlier(context.mirror.id, environment, revision).catch(unavailable);
    for (const [key, hash] of variablesHashesOf(context, environment, variables ?? []))
      if (unknown.get(key) === hash) unknown.delete(key);
  }
  return new Set(unknown.keys());
}

/** The keys that a deleted mirror of this cluster has left, or that a user wrote. A later epoch can have mirrors that this one lacks. */
async function ownerlessKeysOf(
  { source }: DeliveryContext,
  writer: Claim['writer'],
  keys: readonly ObservedKey[],
): Promise<ReadonlySet<string>> {
  const ofOthers = keys.filter(({ stamps }) => {
    const stamp = stamps.at(-1);
    return stamp?.clusterId === writer.clusterId && stamp.epoch <= writer.epoch && stamp.mirror !== writer.mirror;
  });
  if (ofOthers.length === 0) return new Set();
  const mirrors = await source.mirrors().catch(unavailable);
  const existing = new Set(mirrors.map(({ namespace, definition }) => `${namespace}/${definition.name}`));
  return new Set(ofOthers.flatMap(({ key, stamps }) => (existing.has(stamps.at(-1)!.mirror) ? [] : key)));
}

/** Asks the store about stamps without an origin. It does so before a write too, because that can remove the evidence. */
async function createdKeysOf(
  { provider, mirror }: DeliveryContext,
  items: readonly PlanItem[],
  calls: ReadCalls,
): Promise<ReadonlySet<string>> {
  const created = new Set<string>();
  if (mirror.definition.onLeave === 'release') return created;
  for (const { step, found } of items) {
    if (step === null || found === null) continue;
    if (('stamp' in step ? step.stamp : found.stamps.at(-1))?.origin !== undefined) continue;
    if (await provider.wasCreated?.(found, mirror.sinceMs ?? Infinity, calls)) created.add(found.key);
  }
  return created;
}
