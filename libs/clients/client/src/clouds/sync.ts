import type { KeptCause } from '@env-cli/support';
import type { Reason } from '@env-cli/wire';

import type { CallOptions } from '../calls/options.ts';
import { EnvCliError } from '../errors/error.ts';
import type { Mirrors } from '../mirrors/mirrors.ts';
import type { CloudDifference, CloudPlace, CloudVariableDifference, SkippedObject } from './cloud.ts';
import { push } from './push.ts';

/**
 * The direction of a synchronisation.
 *
 * - `push`: from the cluster to the stores. Mirrors repair drift and repeat failed deliveries now, and the call waits for all deliveries.
 * - `pull`: from the stores to the cluster. Without `apply`, the result contains the changes, and nothing is written.
 * - `check`: compares the stores with the cluster, and changes nothing.
 */
export type CloudSyncStrategy = 'push' | 'pull' | 'check';

/** The timeout applies to each call, and with `push` to a comparison without progress and to the wait after it. */
export interface CloudSyncOptions extends CallOptions {
  /** The stores. `pull` requires them, and `push` accepts only mirrors. Defaults to all mirrors of the namespace. */
  readonly places?: readonly CloudPlace[];
  /** Only these environments. Defaults to those that a mirror selects, and for `pull` and for targets to all that the store has. */
  readonly environments?: readonly string[];
  /** With `pull`: whether to write. Defaults to false. */
  readonly apply?: boolean;
  /**
   * With `pull`: whether to replace other values of the cluster. With `push`: whether to overwrite drift, whatever the policy of the
   * mirror is. Defaults to false: an environment that keeps a difference fails.
   */
  readonly overwrite?: boolean;
  /** With `overwrite`: whether an empty value or a placeholder may replace a secret. Defaults to false. */
  readonly allowEmpty?: boolean;
  /** With `pull`: whether to skip objects that the cluster cannot store. Defaults to false: their environment fails. */
  readonly skipUnfit?: boolean;
  /** With `pull`: see `CloudImportOptions`. The result then omits the environments with nothing to import or to report. */
  readonly onlyLost?: boolean;
  /** Called with the first 100 objects of a store that belong to no environment, and the number of all of them. */
  readonly onOtherObjects?: (objects: readonly SkippedObject[], count: number) => void;
  /** With `pull`: the reason for the changes, shown in the history. */
  readonly reason?: string;
  /** With `push`: receives the number of environments that a mirror has compared, about once a second. */
  readonly onProgress?: (mirror: string, comparedCount: number) => void;
}

/**
 * The result for an environment.
 *
 * - `equal`: there is no difference, or with `pull` nothing to import.
 * - `different`: there are differences. `pull` would import them with `apply`.
 * - `imported`: the cluster has the values of the store now.
 * - `delivered`: the mirror has delivered the newest revision.
 * - `pending`: the mirror has not delivered it before the timeout.
 * - `failed`: `error` states the cause.
 */
export type CloudSyncOutcome = 'equal' | 'different' | 'imported' | 'delivered' | 'pending' | 'failed';

/** One environment at one store. */
export interface CloudSyncItem {
  /** Null if no mirror selects the environment. */
  readonly place: CloudPlace | null;
  /** Empty if the environments of the store could not be listed. */
  readonly environment: string;
  readonly outcome: CloudSyncOutcome;
  /** The differences that `pull` and `check` found or that `push` kept, sorted by name. Equal variables are left out. */
  readonly variables: readonly CloudVariableDifference[];
  /** The variables that `push` has repaired, or the key of an object in which something else differed. Absent if there are none. */
  readonly repaired?: readonly string[];
  /** The objects that the mirror has deleted during `push`. Absent if there are none. */
  readonly deleted?: readonly string[];
  /** The keys of the objects that `pull` has left out, with their reasons in `error`. Absent if there are none. */
  readonly skipped?: readonly string[];
  /** What to check after `pull` has imported lost values. Absent if there is nothing. */
  readonly notes?: readonly string[];
  /** Why the environment is not equal. Never contains a value. Can be empty. */
  readonly error: string;
  /** Set if `push` has failed because the mirror keeps an object until a person decides. */
  readonly kept?: KeptCause;
  /** The reason of the failed call; null if no call failed. */
  readonly reason: Reason | null;
}

export interface CloudSyncAnswer {
  /** Every environment at every store, in the order of the stores and then by name. */
  readonly items: readonly CloudSyncItem[];
}

interface ListedPage {
  readonly items: readonly { readonly name: string; readonly objectCount: number }[];
  readonly otherObjects?: readonly SkippedObject[];
  readonly otherObjectCount: number;
}

/** The calls to stores that a synchronisation needs. `Clouds` has them. */
interface StoreCalls {
  list(place: CloudPlace, options: CallOptions): { pages(): AsyncIterable<ListedPage> };
  compare(
    place: CloudPlace,
    name: string,
    options: CallOptions,
  ): Promise<{ readonly variables: readonly CloudVariableDifference[]; readonly unreadableKeys: readonly string[] }>;
  import(
    place: CloudPlace,
    name: string,
    options: ImportOptions,
  ): Promise<{
    readonly variables: readonly CloudVariableDifference[];
    readonly written: boolean;
    readonly skippedKeys?: readonly string[];
    readonly unfitObjects?: readonly SkippedObject[];
    readonly notes?: readonly string[];
  }>;
}

type ImportOptions = CallOptions &
  Pick<CloudSyncOptions, 'apply' | 'overwrite' | 'allowEmpty' | 'reason' | 'skipUnfit' | 'onlyLost'>;

/** The calls that a synchronisation consists of. */
export interface SyncCalls {
  readonly clouds: StoreCalls;
  readonly mirrors: Pick<Mirrors, 'list' | 'repair' | 'retry' | 'wait' | 'status'>;
}

/** Number of stores that are compared or waited for at the same time. */
const placesAtOnce = 8;
/** Differences that an import writes. Variables that only the cluster has stay. */
const importedDifferences: readonly CloudDifference[] = ['changed', 'only-in-store'];
/** Reasons for a comparison without one of its sides. */
const absences: readonly Reason[] = ['ENVIRONMENT_NOT_FOUND', 'STORED_ENVIRONMENT_NOT_FOUND'];
/** After one of these errors, the other environments of the store would only wait for the same error. */
const lastingReasons: readonly Reason[] = ['CANCELLED', 'CLIENT_CLOSED', 'DEADLINE_EXCEEDED', 'UNREACHABLE'];

/** Options with the timeout of the client as the default. */
type Options = CloudSyncOptions & { readonly timeoutMs: number };

/** Synchronises environments. Rejects only if the options are not valid, or if the mirrors cannot be listed. */
export async function sync(calls: SyncCalls, strategy: CloudSyncStrategy, options: Options): Promise<CloudSyncAnswer> {
  const places = await placesOf(calls, strategy, options);
  const items = places.map((): readonly CloudSyncItem[] => []);
  const rest = places.entries();
  const worker = async (): Promise<void> => {
    for (const [at, place] of rest) {
      items[at] = await syncPlace(calls, strategy, place, options).catch((error: unknown) => [failed(place, '', error)]);
    }
  };
  // Two stores can have the same environment, and their imports must not disturb each other.
  await Promise.all(Array.from({ length: strategy === 'pull' ? 1 : placesAtOnce }, worker));
  const found = items.flat();
  if (options.onlyLost && strategy === 'pull')
    return { items: found.filter(({ outcome, error }) => outcome !== 'equal' || error !== '') };
  // A store that could not be listed can have every environment.
  if (found.some(({ environment }) => environment === '')) return { items: found };
  const missing = (options.environments ?? []).filter((name) => !found.some(({ environment }) => environment === name));
  return { items: [...found, ...missing.map(unselected)] };
}

async function placesOf(
  { mirrors }: SyncCalls,
  strategy: CloudSyncStrategy,
  options: CloudSyncOptions,
): Promise<readonly CloudPlace[]> {
  const { places } = options;
  if (strategy === 'pull' && places === undefined) {
    throw invalid('`pull` needs `places`', 'Name the stores to import from.');
  }
  if (strategy === 'push' && places?.some((place) => !('mirror' in place)) === true) {
    throw invalid('`push` writes only through mirrors', 'Name mirrors, or create one for the target.');
  }
  if (places !== undefined) return places;
  const listed = await mirrors.list(options);
  return listed.mirrors.filter(({ deleting }) => !deleting).map(({ name }) => ({ mirror: name }));
}

async function syncPlace(
  calls: SyncCalls,
  strategy: CloudSyncStrategy,
  place: CloudPlace,
  options: Options,
): Promise<readonly CloudSyncItem[]> {
  if (strategy === 'push' && 'mirror' in place)
    return (await push(calls.mirrors, place.mirror, options)).map((item) => ({ place, ...item, reason: null }));
  const syncOne = strategy === 'pull' ? pullOne : checkOne;
  const items: CloudSyncItem[] = [];
  let lasting: EnvCliError | null = null;
  for (const name of await namesAt(calls, strategy, place, options)) {
    if (lasting !== null) {
      items.push(failed(place, name, lasting));
      continue;
    }
    try {
      items.push(await syncOne(calls, place, name, options));
    } catch (error) {
      items.push(failed(place, name, error));
      if (error instanceof EnvCliError && lastingReasons.includes(error.reason)) lasting = error;
    }
  }
  return items;
}

/** The environments to read at a store. */
async function namesAt(
  { clouds, mirrors }: SyncCalls,
  strategy: CloudSyncStrategy,
  place: CloudPlace,
  options: CloudSyncOptions,
): Promise<readonly string[]> {
  const { environments } = options;
  const names: string[] = [];
  // The place of a mirror can also contain environments of other programs. They say nothing about the mirror.
  if (strategy === 'check' && 'mirror' in place) {
    for await (const { environment } of mirrors.status(place.mirror, options)) names.push(environment);
    return environments === undefined ? names : names.filter((name) => environments.includes(name));
  }
  if (environments !== undefined) return environments;
  let last: ListedPage | undefined;
  let unnamedCount = 0;
  for await (last of clouds.list(place, options).pages()) {
    for (const { name, objectCount } of last.items) {
      // App Configuration lists its key-values without a label under this name.
      if (name === '_') unnamedCount += objectCount;
      else names.push(name);
    }
  }
  const count = unnamedCount + (last?.otherObjectCount ?? 0);
  if (count > 0 && !options.onlyLost) options.onOtherObjects?.(last?.otherObjects ?? [], count);
  return names;
}

async function checkOne(
  { clouds }: SyncCalls,
  place: CloudPlace,
  environment: string,
  options: CloudSyncOptions,
): Promise<CloudSyncItem> {
  try {
    const { variables, unreadableKeys } = await clouds.compare(place, environment, options);
    const different = variables.filter(({ difference }) => difference !== 'equal');
    const error = unreadableKeys.length === 0 ? '' : `these objects do not contain variables: ${unreadableKeys.join(', ')}`;
    const outcome = different.length === 0 && error === '' ? 'equal' : 'different';
    return { place, environment, outcome, variables: different, error, reason: null };
  } catch (error) {
    // One side does not have the environment.
    const isMissing = error instanceof EnvCliError && absences.includes(error.reason);
    if (isMissing) return { ...failed(place, environment, error), outcome: 'different' };
    throw error;
  }
}

async function pullOne(
  { clouds }: SyncCalls,
  place: CloudPlace,
  environment: string,
  options: CloudSyncOptions,
): Promise<CloudSyncItem> {
  const { variables, written, notes, skippedKeys = [], unfitObjects = [] } = await clouds.import(place, environment, options);
  const different = variables.filter(({ difference }) => importedDifferences.includes(difference));
  const planned = different.length === 0 ? 'equal' : 'different';
  const references =
    skippedKeys.length === 0
      ? []
      : [`secrets that the store hides or only refers to are not imported: ${skippedKeys.join(', ')}`];
  const error = [...references, ...unfitObjects.map(({ key, reason }) => `skipped: ${key} ${reason}`)].join('; ');
  return {
    place,
    environment,
    outcome: written ? 'imported' : planned,
    variables: different,
    ...(notes && { notes }),
    ...(unfitObjects.length > 0 && { skipped: unfitObjects.map(({ key }) => key) }),
    error,
    reason: null,
  };
}

function failed(place: CloudPlace, environment: string, error: unknown): CloudSyncItem {
  // Everything else is a bug of this client, and must not look like a problem of the store.
  if (!(error instanceof EnvCliError)) throw error;
  return { place, environment, outcome: 'failed', variables: [], error: error.message, reason: error.reason };
}

function unselected(environment: string): CloudSyncItem {
  const error = 'none of the mirrors selects this environment';
  return { place: null, environment, outcome: 'failed', variables: [], error, reason: null };
}

function invalid(message: string, next: string): EnvCliError {
  return new EnvCliError({ reason: 'INVALID_FIELD', message, next });
}
