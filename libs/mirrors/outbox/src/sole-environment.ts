/**
 * If the names at a target contain no environment, its programs get the variables of each one that is delivered. Such a place stays bound to its
 * environment after that one has left (docs/decisions/0176-bound-places.md).
 */
import {
  bindingLevel,
  coveredNamesOf,
  coversName,
  type CustodyChange,
  isOwn,
  isOwnFor,
  type MirrorDefinition,
  type ObservedTarget,
  otherEnvironmentReason,
  soleEnvironmentOf,
  type Stamp,
  type StampOwner,
} from '@env-cli/mirroring';
import { shellWord } from '@env-cli/support';

import { unavailable } from './earlier-keys.ts';
import { type DeliveryContext, type Job, snapshotOf, SourceUnavailable } from './job.ts';
import type { DeliverySnapshot, MirrorRecord } from './ports.ts';
import { type CloudProvider, type ReadCalls, TargetError } from './provider.ts';

/** Maximum number of environments, by name, among which the holder of a store is found. */
const rivalsMax = 100;
/** Maximum number of names that are read to find them. */
const namesMax = 10_000;

type Writer = StampOwner & { readonly environment: string };

/** Whether all environments with this prefix have a key in common. */
export function omitsEnvironments(provider: CloudProvider, prefix = ''): boolean {
  const keysOf = (environment: string): string[] =>
    provider.render(environment, [{ name: 'A', value: Uint8Array.of(0x30), secret: false }]).map(({ key }) => key);
  const others = keysOf(`${prefix}b`);
  return keysOf(`${prefix}a`).some((key) => others.includes(key));
}

/** Why an environment must not reach a place that is bound to another one; null if it may. A withdrawal always may. */
export async function intrusionOf(
  context: DeliveryContext,
  writer: Writer,
  { job, observed }: { readonly job: Job; readonly observed: ObservedTarget },
  calls: ReadCalls,
): Promise<string | null> {
  const { provider, mirror } = context;
  const { environment } = writer;
  if (job.kind === 'withdraw' || !omitsEnvironments(provider, environment)) return null;
  const adopted = soleEnvironmentOf(mirror.definition);
  if (adopted !== null) return adopted === environment ? null : otherEnvironmentReason(mirror.definition, adopted, environment);
  const hasObjects = observed.keys.some(({ stamps }) => isOwnFor(stamps.at(-1), writer, environment));
  // The deployment of another tool can remove the stamps from a workload.
  if (isShared(provider) && (hasObjects || job.hasDelivered)) return null;
  // Earlier versions delivered several environments with different variables, and programs can depend on that.
  // A choice ends this, because the replaced environment can return to its remaining objects.
  if (hasObjects && (job.hasDelivered || !job.failedBefore) && !(await isAnotherChosen(context, environment))) return null;
  const holder = isShared(provider)
    ? await awaitedSharerOf(context, writer, observed.sharers ?? [])
    : await holderOf(context, environment, job, calls);
  if (holder === null || holder === environment) return null;
  if (!isAbsent(await snapshotOf(context, holder))) return otherEnvironmentReason(mirror.definition, holder, environment);
  // The command names no environment, because a test environment can be the first that is blocked.
  return (
    `the target is bound to ${holder}, which has left the mirror, so no other environment is delivered. ` +
    `Choose the one that replaces it with ${bindCommandOf(mirror)}`
  );
}

/** Before a withdrawal removes the evidence, records that the place belongs to its environment. Rejects if that failed. */
export async function bindBeforeWithdrawal(
  context: DeliveryContext,
  environment: string,
  job: Job,
  { calls, record }: { readonly calls: ReadCalls; readonly record: (change: CustodyChange) => Promise<boolean> },
): Promise<void> {
  if (job.kind !== 'withdraw' || !canBind(context) || !coversName(context.mirror.definition, environment)) return;
  const snapshot = await snapshotOf(context, environment);
  const bound = boundEnvironmentOf(context.mirror.definition, snapshot);
  if (isShared(context.provider)) {
    // The binding stays if it was made after this environment had left, or if it still waits for its own.
    if (bound !== null && (job.revision <= snapshot.binding!.revision || !isDelivered(await snapshotOf(context, bound)))) return;
    if (!hasHadDelivery(snapshot) && !(await ownedBy(context.provider, calls)).has(environment)) return;
  } else if (bound !== null || (await evidentHolderOf(context, environment, job, calls)) !== environment) return;
  if (snapshot.binding === undefined) return await requireNoCandidate(context);
  if (!(await record({ kind: 'bind', environment, isChosen: false, replaces: snapshot.binding?.environment ?? '' })))
    throw new SourceUnavailable('the binding of the target could not be stored');
}

/** Without a stored binding, only the objects and the row of an environment keep others out. */
async function requireNoCandidate(context: DeliveryContext): Promise<void> {
  for (const name of (await namesOf(context)).slice(0, rivalsMax)) {
    const snapshot = await snapshotOf(context, name);
    if (isAbsent(snapshot) || hasHadDelivery(snapshot)) continue;
    throw new TargetError(
      'refused',
      `the withdrawal needs feature level ${bindingLevel}, because ${name} would otherwise get the target. ` +
        "Run 'env-cli cluster level --raise', or give the mirror a selector that leaves the others out",
    );
  }
}

/** Whether an operator has chosen the writer, and the stamp is that of an environment that has left. */
export async function replaces(context: Pick<DeliveryContext, 'snapshots'>, writer: Writer, stamp: Stamp): Promise<boolean> {
  if (!isOwn(stamp, writer) || stamp.environment === writer.environment) return false;
  const own = await snapshotOf(context, writer.environment);
  if (own.binding?.isChosen !== true || own.binding.environment !== writer.environment) return false;
  // After a delivery, the choice covers only older objects. That delivery can precede the choice, if the writer had the place before.
  if (hasHadDelivery(own) && stamp.revision > own.binding.revision) return false;
  return isAbsent(await snapshotOf(context, stamp.environment));
}

/** The keys that the chosen environment takes over, so that no program finds them missing. */
export async function replacedKeysOf(context: DeliveryContext, writer: Writer, { keys }: ObservedTarget): Promise<string[]> {
  const own = keys.flatMap(({ key, stamps }) =>
    stamps.slice(-1).flatMap((stamp) => (isOwn(stamp, writer) ? { key, stamp } : [])),
  );
  const replaced: string[] = [];
  for (const group of Map.groupBy(own, ({ stamp }) => stamp.environment).values())
    if (await replaces(context, writer, group[0]!.stamp)) replaced.push(...group.map(({ key }) => key));
  return replaced;
}

/** A further sentence for a withdrawal that the delete brake stops; null if no environment can replace this one. */
export function replacementAdviceOf(context: DeliveryContext): string | null {
  if (!canBind(context)) return null;
  return `If another environment replaces this one, keep the objects for it with ${bindCommandOf(context.mirror)}`;
}

function canBind({ provider, mirror: { definition, deleting } }: DeliveryContext): boolean {
  return !deleting && soleEnvironmentOf(definition) === null && omitsEnvironments(provider, definition.prefix);
}

function bindCommandOf({ namespace, definition }: MirrorRecord): string {
  return `'env-cli mirror bind ${shellWord(definition.name)} ENVIRONMENT${namespace === 'default' ? '' : ` --namespace ${shellWord(namespace)}`}'`;
}

/** Environments can share a workload. */
function isShared({ limits }: CloudProvider): boolean {
  return limits.platform !== undefined;
}

/** The environment for which a workload waits before it accepts further ones: one that has left, or a chosen one without a delivery. */
async function awaitedSharerOf(context: DeliveryContext, writer: Writer, sharers: readonly Stamp[]): Promise<string | null> {
  const { definition } = context.mirror;
  const bound = boundEnvironmentOf(definition, await snapshotOf(context, writer.environment));
  if (bound !== null) return isDelivered(await snapshotOf(context, bound)) ? null : bound;
  for (const { environment } of sharers.filter((stamp) => isOwn(stamp, writer)))
    if (coversName(definition, environment) && isAbsent(await snapshotOf(context, environment))) return environment;
  return null;
}

async function isAnotherChosen(context: DeliveryContext, environment: string): Promise<boolean> {
  const snapshot = await snapshotOf(context, environment);
  const bound = boundEnvironmentOf(context.mirror.definition, snapshot);
  return bound !== null && bound !== environment && snapshot.binding!.isChosen;
}

async function holderOf(context: DeliveryContext, environment: string, job: Job, calls: ReadCalls): Promise<string | null> {
  const evident = await evidentHolderOf(context, environment, job, calls);
  // The binding is read last, because a withdrawal can have recorded it and removed the evidence meanwhile.
  const bound = boundEnvironmentOf(context.mirror.definition, await snapshotOf(context, environment));
  return bound !== null && !(await isOutranked(context, bound, job)) ? bound : evident;
}

/** The environment that has objects in the store, or has had a delivery, or is the first selected one by name. */
async function evidentHolderOf(
  context: DeliveryContext,
  environment: string,
  job: Job,
  calls: ReadCalls,
): Promise<string | null> {
  const { mirror, provider } = context;
  const names = await namesOf(context);
  if (names.every((name) => name === environment) && (job.kind === 'deliver' || job.hasDelivered)) return environment;
  const owned = await ownedBy(provider, calls);
  let best: { readonly name: string; readonly rank: number } | null = null;
  for (const name of [...new Set([...[...owned].toSorted(), ...names.toSorted()])].slice(0, rivalsMax)) {
    const snapshot = await snapshotOf(context, name);
    const rank = 4 * Number(owned.has(name)) + 2 * Number(hasHadDelivery(snapshot)) + Number(!isAbsent(snapshot));
    if (rank <= (best?.rank ?? 0) || !coversName(mirror.definition, name)) continue;
    if (!(await isOutranked(context, name, job))) best = { name, rank };
  }
  return best?.name ?? null;
}

async function namesOf({ source, mirror }: DeliveryContext): Promise<readonly string[]> {
  return (await source.namesIn(mirror.id, coveredNamesOf(mirror.definition), namesMax).catch(unavailable)).names;
}

async function ownedBy(provider: CloudProvider, calls: ReadCalls): Promise<ReadonlySet<string>> {
  const owned = new Set<string>();
  for await (const name of provider.ownedEnvironments(calls)) owned.add(name);
  return owned;
}

async function isOutranked({ precedence }: DeliveryContext, environment: string, { protections }: Job): Promise<boolean> {
  return (await precedence.superiorOf(environment, protections, []).catch(unavailable)) !== null;
}

/** A change of the scope that leaves an environment out ends its binding. */
function boundEnvironmentOf(definition: MirrorDefinition, { binding }: DeliverySnapshot): string | null {
  return binding && coversName(definition, binding.environment) ? binding.environment : null;
}

function isAbsent({ content }: DeliverySnapshot): boolean {
  return content?.kind === 'absent';
}

/** `hasDelivered` is never set for a placed environment. */
function hasHadDelivery({ hasDelivered = false, held }: DeliverySnapshot): boolean {
  return hasDelivered || held?.failed === false;
}

function isDelivered(snapshot: DeliverySnapshot): boolean {
  return !isAbsent(snapshot) && hasHadDelivery(snapshot);
}
