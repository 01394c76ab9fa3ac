import { shellWord } from '@env-cli/support';
import { View } from '@env-cli/wire';

import { refusal } from '../failure.ts';
import { folderKeys } from './folder-keys.ts';
import { stateAtVersion } from './state-at-version.ts';
import type { VaultRequest } from './vault-request.ts';

const notDeleted = { deletion_time: '', destroyed: false } as const;

/** `/v1/secret/SECTION/NAME`. The backend checks the name. */
export async function serveKv(request: VaultRequest, section: string, name: string): Promise<void> {
  if (request.method === 'GET' && section === 'data') return request.respond({ data: await dataOf(request, name) });
  if (request.method === 'GET' && section === 'metadata') return request.respond({ data: await metadataOf(request, name) });
  request.exchange.response.setHeader('allow', 'GET');
  throw refusal('REQUEST_UNSUPPORTED', `clients of Vault can only read. Use: ${commandFor(request, section, name)}`, 405);
}

async function dataOf(request: VaultRequest, name: string): Promise<object> {
  const wanted = BigInt(onlyParameter(request, /^\?version=(\d{1,15})$/, 'version=NUMBER') ?? 0);
  const { variables, version, labels } = await (wanted === 0n
    ? request.environment(name, View.FULL)
    : stateAtVersion(request, name, wanted));
  return {
    data: Object.fromEntries(variables.map((variable) => [variable.name, variable.value])),
    metadata: { version: Number(version), custom_metadata: labels, ...notDeleted },
  };
}

async function metadataOf(request: VaultRequest, name: string): Promise<object> {
  if (onlyParameter(request, /^\?list=(true|1)$/i, 'list=true') !== null)
    return { keys: await folderKeys(request, name === '' ? '' : `${name}/`) };
  const { version, labels } = await request.environment(name, View.MASKED);
  return { current_version: Number(version), custom_metadata: labels, versions: { [String(version)]: notDeleted } };
}

/** Refuses other parameters: a misspelt request for a version must not return the newest one. */
function onlyParameter({ exchange: { query } }: VaultRequest, pattern: RegExp, form: string): string | null {
  if (query.length <= 1) return null;
  const [, value] = pattern.exec(query) ?? [];
  if (value === undefined) throw refusal('INVALID_FIELD', `the query: must be ${form}, or absent`);
  return value;
}

/** The equivalent of a write. */
function commandFor({ method, namespace }: VaultRequest, section: string, name: string): string {
  const program = namespace === '' ? 'env-cli' : `env-cli --namespace ${nameOr(namespace, 'NAMESPACE')}`;
  const environment = nameOr(name, 'ENVIRONMENT');
  if (method === 'DELETE') return `${program} delete ${environment}`;
  if (section === 'data') return `${program} set ${environment} NAME=VALUE, with --secret for secrets`;
  if (section === 'metadata') return `${program} apply -f FILE, with the labels in a manifest`;
  // The other sections concern single versions, so the deletion of the environment would be too much.
  return `${program} rollback ${environment} REVISION`;
}

/** An error quotes only words that can be names. */
function nameOr(text: string, placeholder: string): string {
  return /^[a-z\d][a-z\d._/-]{0,255}$/.test(text) ? shellWord(text) : placeholder;
}
