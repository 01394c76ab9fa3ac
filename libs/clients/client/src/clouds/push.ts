import { EnvCliError } from '../errors/error.ts';
import { type EnvironmentDelivery, isDeadLetter } from '../mirrors/mirror.ts';
import type { MirrorRepair, MirrorRepairOptions } from '../mirrors/mirror-run.ts';
import type { Mirrors } from '../mirrors/mirrors.ts';
import type { CloudVariableDifference } from './cloud.ts';

/** Pause between two looks at the deliveries, in milliseconds. A wait ends at once after a failed delivery, and does not cover repairs. */
const lookIntervalMs = 250;

type PushCalls = Pick<Mirrors, 'repair' | 'retry' | 'wait' | 'status'>;

interface PushOptions extends MirrorRepairOptions {
  readonly timeoutMs: number;
  readonly onProgress?: (mirror: string, comparedCount: number) => void;
}

/** See `CloudSyncItem`. */
interface Pushed extends Pick<EnvironmentDelivery, 'kept'> {
  readonly environment: string;
  readonly outcome: 'delivered' | 'pending' | 'failed';
  readonly variables: readonly CloudVariableDifference[];
  readonly repaired?: readonly string[];
  readonly deleted?: readonly string[];
  readonly error: string;
}

/** Repairs the target of a mirror, repeats its failed deliveries, and waits until every environment is delivered or has failed. */
export async function push(mirrors: PushCalls, mirror: string, options: PushOptions): Promise<readonly Pushed[]> {
  const { environments, timeoutMs, signal } = options;
  const deliveries = async (): Promise<readonly EnvironmentDelivery[]> => {
    const found: EnvironmentDelivery[] = [];
    for await (const delivery of mirrors.status(mirror, options)) found.push(delivery);
    return environments === undefined ? found : found.filter(({ environment }) => environments.includes(environment));
  };
  const repair = await repairNow(mirrors, mirror, options);
  // A stalled comparison has used the timeout already.
  const deadlineMs = performance.now() + (repair.done ? timeoutMs : 0);
  if (environments === undefined) await mirrors.retry(mirror, options);
  else for (const { environment } of await deliveries()) await mirrors.retry(mirror, { ...options, environment });
  for (;;) {
    const leftMs = Math.max(1, Math.round(deadlineMs - performance.now()));
    const { behind, stuck } = await mirrors.wait({ ...options, names: [mirror], timeoutMs: leftMs });
    const isPaused = stuck.some(({ reason }) => reason === 'paused');
    const found = await deliveries();
    const items = found.map((delivery) => ({
      environment: delivery.environment,
      ...outcomeOf(delivery, repair, isPaused),
      ...driftSince(delivery, repair.startTime),
    }));
    const isSettled = behind.length === 0 && found.every(({ nextAttemptTime }) => nextAttemptTime === null);
    const isOver = isSettled || isPaused || performance.now() >= deadlineMs || signal?.aborted === true;
    if (isOver || items.every(({ outcome }) => outcome !== 'pending')) return withDeletions(items, repair);
    await new Promise((resolve) => setTimeout(resolve, lookIntervalMs));
  }
}

async function repairNow(mirrors: PushCalls, mirror: string, options: PushOptions): Promise<MirrorRepair> {
  let last: MirrorRepair | undefined;
  for await (const progress of mirrors.repair(mirror, options)) {
    // The run starts again if the mirror gets a new worker.
    last = { ...progress, startTime: (last ?? progress).startTime };
    options.onProgress?.(mirror, progress.comparedCount);
  }
  if (last !== undefined) return last;
  throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the repair has ended without a result' });
}

/** The status no longer has an environment whose last object was deleted. */
function withDeletions(items: readonly Pushed[], { deleted = [] }: MirrorRepair): readonly Pushed[] {
  const byName = new Map(items.map((item) => [item.environment, item]));
  for (const { environment, key } of deleted) {
    const item: Pushed = byName.get(environment) ?? { environment, outcome: 'delivered', variables: [], error: '' };
    byName.set(environment, { ...item, deleted: [...(item.deleted ?? []), key].toSorted() });
  }
  return [...byName.values()].toSorted((a, b) => (a.environment < b.environment ? -1 : 1));
}

function outcomeOf(
  delivery: EnvironmentDelivery,
  { done, problem }: MirrorRepair,
  isPaused: boolean,
): Pick<Pushed, 'outcome' | 'error' | 'kept'> {
  const { state, pendingRevision, nextAttemptTime, error, kept } = delivery;
  if (state === 'synced') {
    if (!done) return { outcome: 'pending', error: 'the target did not respond to the comparison in time' };
    return { outcome: 'delivered', error: problem === '' ? '' : `drift can remain: ${problem}` };
  }
  // Nothing is pending for an abandoned or frozen environment.
  if (isDeadLetter(delivery) || (state !== 'pending' && pendingRevision === 0 && nextAttemptTime === null))
    return { outcome: 'failed', error, ...(kept && { kept }) };
  return { outcome: 'pending', error: isPaused ? 'the mirror is paused' : error };
}

function driftSince({ drift = [] }: EnvironmentDelivery, startTime: Date): Pick<Pushed, 'variables' | 'repaired'> {
  const named = drift
    .flatMap((each) => (each.variables.length === 0 ? [each.key] : each.variables).map((name) => ({ ...each, name })))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const repaired = named.filter((each) => each.repaired && each.time >= startTime).map(({ name }) => name);
  // The status does not say which variables are secrets, so all count as such.
  const variables = named
    .filter((each) => !each.repaired)
    .map(({ name, deleted }) => ({ name, difference: deleted ? 'only-in-cluster' : 'changed', secret: true }) as const);
  return { variables, ...(repaired.length > 0 && { repaired }) };
}
