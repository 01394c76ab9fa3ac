import type { CallOptions, HomeOptions, ReadOptions } from '../calls/options.ts';
import type { Environment, Variable } from '../environments/environment.ts';
import type { EnvCliError } from '../errors/error.ts';
import type { TemporaryValue } from './change-request.ts';
import type { ReturnNote } from './return-note.ts';

export type Return = Omit<ReturnNote, 'effect'>;

export interface ReturnReaders {
  readonly environments: {
    batchGet(names: readonly string[], options: ReadOptions): Promise<{ readonly environments: readonly Environment[] }>;
  };
  readonly requests: { temporaryValues(options: CallOptions & { readonly scope: string }): AsyncIterable<TemporaryValue> };
}

/** More environments are listed by their common folder, and the cluster then foresees no obstacles. */
const singleListsMax = 16;
/** A temporary value ends within 30 days. One more day allows for a wrong clock. */
const temporaryMsMax = 31 * 86_400_000;
/** After these errors, there can be temporary values that the caller may know. */
const outageCodes: readonly string[] = ['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'CANCELLED', 'RESOURCE_EXHAUSTED'];

/** The temporary values of environments. `onError` decides about each list that fails. */
export async function readReturns(
  readers: ReturnReaders,
  names: readonly string[],
  options: CallOptions,
  onError: (error: EnvCliError) => Return[] = noneUnlessOutage,
): Promise<Return[]> {
  const groups = names.length > singleListsMax ? [names] : names.map((name) => [name]);
  const read = async (group: readonly string[]): Promise<Return[]> => {
    const [selected, found] = [new Set(group), [] as Return[]];
    try {
      for await (const { environment, variable, endTime, problem } of readers.requests.temporaryValues({
        ...options,
        scope: scopeOf(group),
      }))
        if (selected.has(environment)) found.push({ environment, variable, endTime, problem, isCertain: true });
      return found;
    } catch (error) {
      if ((error as EnvCliError).reason !== 'NOT_HOME') throw error;
      // A strong read at the copy would wait for its feed, which a write does not need.
      const home = (error as EnvCliError).details.metadata['home'];
      const environments = await readMasked(readers, group, { ...options, ...(home && { home }) });
      return environments.flatMap(({ name, variables }) => possibleReturns(name, variables));
    }
  };
  return (await Promise.all(groups.map((group) => read(group).catch(onError)))).flat();
}

export async function readMasked(
  { environments }: ReturnReaders,
  names: readonly string[],
  options: CallOptions & HomeOptions,
): Promise<readonly Environment[]> {
  if (names.length === 0) return [];
  return await environments
    .batchGet(names, { ...options, consistency: 'strong', view: 'masked' })
    .then((answer) => answer.environments, noneUnlessOutage);
}

/** The own variables whose expiry can be the end of a temporary value. */
export function possibleReturns(environment: string, variables: readonly Variable[]): Return[] {
  return variables.flatMap(({ name: variable, origin, expireTime: endTime }) =>
    origin === undefined && endTime !== undefined && endTime.getTime() <= Date.now() + temporaryMsMax
      ? { environment, variable, endTime, problem: '', isCertain: false }
      : [],
  );
}

/** The caller may lack a right, and an earlier version has no temporary values. The write reports an invalid name. */
function noneUnlessOutage(error: EnvCliError): never[] {
  if (outageCodes.includes(error.code)) throw error;
  return [];
}

function scopeOf(names: readonly string[]): string {
  let scope = names[0]!;
  for (const name of names)
    while (name !== scope && scope !== '' && !(scope.endsWith('/') && name.startsWith(scope)))
      scope = scope.slice(0, scope.slice(0, -1).lastIndexOf('/') + 1);
  return scope;
}
