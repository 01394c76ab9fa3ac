import { type Environment, Environments, View } from '@env-cli/wire';

import { refusal } from '../failure.ts';
import { limits } from '../limits.ts';
import type { VaultRequest } from './vault-request.ts';

const pageSizeMax = 100;

/** Reads a version of the present environment with its secrets. The search is masked, so that it reveals no other version. */
export async function stateAtVersion(request: VaultRequest, name: string, version: bigint): Promise<Environment> {
  let newest = await request.environment(name, View.MASKED);
  if (newest.version === version) {
    newest = await request.environment(name, View.FULL);
    if (newest.version === version) return newest;
  }
  const age = Number(newest.version - version);
  const revision = age > 0 && age <= limits.vaultChangesMax ? await revisionOf(request, name, version, age) : null;
  if (revision !== null && revision >= newest.createRevision) {
    const found = await request.environment(name, View.FULL, revision);
    // The environment can have been created again, or have moved to another region, during the search.
    if (found.version === version && found.createRevision === newest.createRevision) return found;
  }
  throw refusal(
    'VERSION_UNAVAILABLE',
    `the history has no version ${version} within its last ${limits.vaultChangesMax} changes. Omit the version to read the newest one, ${newest.version}`,
  );
}

/** Prefers the last revision of the version, because a compaction removes it last. A copy in another region can skip versions. */
async function revisionOf(request: VaultRequest, name: string, version: bigint, age: number): Promise<bigint | null> {
  const { namespace } = request;
  let pageToken = '';
  for (let remaining: number = limits.vaultChangesMax; remaining > 0;) {
    const page = { namespace, name, pageToken, pageSize: Math.min(age, remaining, pageSizeMax) };
    const { changes, nextPageToken } = await request.read(Environments.method.history, (home) => ({
      ...page,
      options: { home },
    }));
    const change = changes.find((each) => each.version <= version + 1n);
    if (change?.version === version + 1n) return change.revision - 1n;
    if (change?.version === version) return change.revision;
    if (change !== undefined || nextPageToken === '') break;
    remaining -= Math.max(1, changes.length);
    pageToken = nextPageToken;
  }
  return null;
}
