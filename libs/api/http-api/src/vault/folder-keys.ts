import { Environments, type ListResponse } from '@env-cli/wire';

import { refusal } from '../failure.ts';
import { limits } from '../limits.ts';
import type { VaultRequest } from './vault-request.ts';

const pageSize = 1_000;

/** The environments and folders in a folder. Clients of Vault know no pages, so the list is complete or refused. */
export async function folderKeys(request: VaultRequest, prefix: string): Promise<string[]> {
  const keys = new Set<string>();
  let pageToken = '';
  for (let pages = 0; pages < limits.vaultPagesMax; pages++) {
    const { environments, folders, absentPrefixes, nextPageToken } = await pageOf(request, prefix, pageToken);
    const names = [...environments.map(({ name }) => name), ...folders, ...absentPrefixes.map((each) => folderOf(each, prefix))];
    for (const name of names) keys.add(name.slice(prefix.length));
    if (keys.size > limits.vaultKeysMax) break;
    if (nextPageToken === '') return [...keys].toSorted();
    pageToken = nextPageToken;
  }
  throw refusal(
    'LIST_TOO_LONG',
    `the list exceeds ${limits.vaultKeysMax} entries or ${limits.vaultPagesMax} pages. List a smaller folder, or use env-cli list`,
  );
}

function pageOf(request: VaultRequest, prefix: string, pageToken: string): Promise<ListResponse> {
  const list = { namespace: request.namespace, prefix, pageToken, pageSize, namesOnly: true, delimiter: '/' };
  return request.read(Environments.method.list, (home) => ({ ...list, options: { home } }));
}

/** A placement without a copy in this region appears as a folder. Its home serves the list of that folder. */
function folderOf(absentPrefix: string, prefix: string): string {
  const end = absentPrefix.indexOf('/', prefix.length);
  if (end < 0) throw refusal('NOT_HOME', `this region has no copy of ${absentPrefix}. Send the request to its home region`);
  return absentPrefix.slice(0, end + 1);
}
