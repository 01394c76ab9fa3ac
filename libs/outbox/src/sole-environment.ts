/** If the names of the objects contain no environment, a program that loads the store gets the variables of all that are delivered. */
import { isOwnFor, type ObservedKey, otherEnvironmentReason, soleEnvironmentOf, type StampOwner } from '@env-cli/mirroring';

import { unavailable } from './earlier-keys.ts';
import { type DeliveryContext, type Job, snapshotOf } from './job.ts';
import type { CloudProvider, ReadCalls } from './provider.ts';

/** Maximum number of environments, by name, among which the holder of a store is found. */
const rivalsMax = 100;
/** Maximum number of names that are read to find them. */
const namesMax = 10_000;

/** Whether the keys of all environments with this prefix are the same. */
export function omitsEnvironments(provider: CloudProvider, prefix = ''): boolean {
  return keyOf(provider, `${prefix}a`, 'A') === keyOf(provider, `${prefix}b`, 'A');
}

function keyOf(provider: CloudProvider, environment: string, name: string): string | undefined {
  return provider.render(environment, [{ name, value: Uint8Array.of(0x30), secret: false }])[0]?.key;
}

/** Why an environment must not reach a store that holds another one; null if it may. A withdrawal always may. */
export async function intrusionOf(
  context: DeliveryContext,
  writer: StampOwner & { readonly environment: string },
  { job, keys }: { readonly job: Job; readonly keys: readonly ObservedKey[] },
  calls: ReadCalls,
): Promise<string | null> {
  const {
    provider,
    mirror: { definition },
  } = context;
  const { environment } = writer;
  if (job.kind === 'withdraw' || !omitsEnvironments(provider, environment)) return null;
  // The stamp protects an object with all variables, and environments can share a workload.
  if (keyOf(provider, environment, 'A') === keyOf(provider, environment, 'B')) return null;
  const hasObjects = keys.some(({ stamps }) => isOwnFor(stamps.at(-1), writer, environment));
  // Earlier versions delivered several environments with different variables, and programs can depend on that.
  const isEstablished = hasObjects && (job.hasDelivered || !job.failedBefore);
  const holder =
    soleEnvironmentOf(definition) ?? (isEstablished ? environment : await holderOf(context, environment, job, calls));
  return holder === environment ? null : otherEnvironmentReason(definition, holder, environment);
}

/** Without an adoption, the store belongs to the environment that has objects there, or has had a delivery, or is the first by name. */
async function holderOf(context: DeliveryContext, environment: string, { protections }: Job, calls: ReadCalls): Promise<string> {
  const { source, mirror, provider, precedence } = context;
  const range = { names: mirror.definition.prefix, isPrefix: true };
  const { names } = await source.namesIn(mirror.id, range, namesMax).catch(unavailable);
  if (names.every((name) => name === environment)) return environment;
  const owned = new Set<string>();
  for await (const name of provider.ownedEnvironments(calls)) owned.add(name);
  let best = { name: environment, rank: -1 };
  for (const name of [...new Set([...[...owned].toSorted(), ...names.toSorted()])].slice(0, rivalsMax)) {
    const { content, hasDelivered = false } = await snapshotOf(context, name);
    const rank = 2 * Number(owned.has(name)) + Number(hasDelivered);
    if (content?.kind === 'absent' || rank <= best.rank) continue;
    if ((await precedence.superiorOf(name, protections, []).catch(unavailable)) === null) best = { name, rank };
  }
  return best.name;
}
