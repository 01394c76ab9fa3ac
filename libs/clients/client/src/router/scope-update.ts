import type { ReadOptions } from '../calls/options.ts';
import type { Environment } from '../environments/environment.ts';
import type { Environments } from '../environments/environments.ts';
import { EnvCliError } from '../errors/error.ts';
import type { Shown } from './region-link.ts';

/** Limits of one followed prefix, which is in memory as a whole. */
export const prefixLimits = { environmentsMax: 10_000, bytesMax: 64 * 1024 * 1024 } as const;
/** Small responses keep the memory of a device low. */
const batchNames = 25;

export type EnvironmentMap = ReadonlyMap<string, Environment>;

/** The difference between two states of a scope. */
export interface ScopeUpdate {
  readonly changed: readonly Environment[];
  readonly removed: readonly string[];
}

export function isSameState(a: Environment | undefined, b: Environment): boolean {
  return (
    a?.modifyRevision === b.modifyRevision &&
    a.createRevision === b.createRevision &&
    a.version === b.version &&
    a.home === b.home
  );
}

/** Lists a prefix without its values. */
export async function listNames(client: Environments, prefix: string, options: ReadOptions): Promise<EnvironmentMap> {
  const listed = new Map<string, Environment>();
  for await (const { items, absentPrefixes } of client.list({ ...options, prefix, namesOnly: true, pageSize: 500 }).pages()) {
    if (absentPrefixes !== undefined)
      throw new EnvCliError({ reason: 'NOT_HOME', message: `the region has no copy of ${absentPrefixes.join(', ')}` });
    for (const environment of items) listed.set(environment.name, environment);
    requireFit(listed.size, 0);
  }
  return listed;
}

/** Reads environments that replace those in `held`. Missing ones are left out. */
export async function readNames(
  client: Environments,
  names: readonly string[],
  held: EnvironmentMap,
  options: ReadOptions,
): Promise<{ readonly found: EnvironmentMap; readonly home: Shown['home'] }> {
  const replaced = new Set(names);
  const kept = [...held.values()].filter(({ name }) => !replaced.has(name));
  const found = new Map<string, Environment>();
  let bytes = bytesOf(kept);
  let home: string | undefined;
  for (let at = 0; at < names.length; at += batchNames) {
    const { environments, header } = await client.batchGet(names.slice(at, at + batchNames), options);
    for (const environment of environments) found.set(environment.name, environment);
    if (header.home !== undefined) home = names.length === 1 ? (environments[0]?.home ?? header.home) : '*';
    bytes += bytesOf(environments);
    requireFit(kept.length + found.size, bytes);
  }
  return { found, home };
}

function bytesOf(environments: readonly Environment[]): number {
  let bytes = 0;
  for (const { variables } of environments) for (const { name, valueBytes } of variables) bytes += name.length + valueBytes;
  return bytes;
}

function requireFit(count: number, bytes: number): void {
  const { environmentsMax, bytesMax } = prefixLimits;
  if (count <= environmentsMax && bytes <= bytesMax) return;
  const message = `the prefix has more than ${environmentsMax} environments or ${bytesMax / 2 ** 20} MiB`;
  throw new EnvCliError({ reason: 'TOO_LARGE', message, next: 'Follow a longer prefix.' });
}
