import { toBinary } from '@bufbuild/protobuf';
import { durationMs } from '@bufbuild/protobuf/wkt';
import { endOfFolder } from '@env-cli/environments';
import { type BatchGetResponse, type Environment, EnvironmentSchema, type ListResponse } from '@env-cli/wire';

import { responseBytesMax } from '../response-parts.ts';

/** Merges the pages of several regions. The token of each is the last name that it covers, or empty if it covers all. */
export function mergedPage(
  parts: readonly ListResponse[],
  rowsMax: number,
): { readonly environments: Environment[]; readonly folders: string[]; readonly next: string | null } {
  const [bound = null] = parts.flatMap(({ nextPageToken }) => nextPageToken || []).toSorted();
  const folders = [...new Set(parts.flatMap((part) => part.folders))].map((name) => ({ name, environment: null }));
  const environments = parts.flatMap((part) => part.environments).map((environment) => ({ name: environment.name, environment }));
  const covered = [...folders, ...environments]
    .filter(({ name }) => bound === null || name <= bound)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const fits = sizeLimit();
  const end = covered.findIndex(({ environment }, at) => at === rowsMax || (environment !== null && !fits(environment)));
  const page = end === -1 ? covered : covered.slice(0, end);
  const last = page.at(-1);
  const reached = last?.environment === null ? endOfFolder(last.name) : (last?.name ?? '');
  return {
    environments: page.flatMap(({ environment }) => environment ?? []),
    folders: page.flatMap(({ name, environment }) => (environment === null ? [name] : [])),
    // The bound can lie within the last folder, which must not appear again.
    next: end !== -1 || (bound !== null && reached > bound) ? reached : bound,
  };
}

/** Merges the batches of several regions in the order of the names, up to the first name that none has read. */
export function mergedBatch(
  names: readonly string[],
  parts: readonly BatchGetResponse[],
): Pick<BatchGetResponse, 'environments' | 'missing' | 'remaining' | 'mixed' | 'lag'> {
  const found = new Map(parts.flatMap((part) => part.environments).map((environment) => [environment.name, environment]));
  const absent = new Set(parts.flatMap((part) => part.missing));
  const fits = sizeLimit();
  const end = names.findIndex((name) => !absent.has(name) && !(found.has(name) && fits(found.get(name)!)));
  const [lag] = parts.flatMap((part) => part.lag ?? []).toSorted((a, b) => durationMs(b.age!) - durationMs(a.age!));
  const read = end === -1 ? names : names.slice(0, end);
  return {
    environments: read.flatMap((name) => found.get(name) ?? []),
    missing: read.filter((name) => absent.has(name)),
    remaining: names.slice(read.length),
    mixed: parts.some(({ mixed }) => mixed),
    ...(lag && { lag }),
  };
}

/** Accepts environments until a response is full, and always the first one. */
function sizeLimit(): (environment: Environment) => boolean {
  let bytes = 0;
  return (environment) => {
    const isFirst = bytes === 0;
    bytes += toBinary(EnvironmentSchema, environment).length;
    return isFirst || bytes <= responseBytesMax;
  };
}
