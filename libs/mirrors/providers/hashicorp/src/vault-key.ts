import { TargetError } from '@env-cli/outbox';
import type { KeyService } from '@env-cli/provider-common';

import type { HashicorpProviderSettings } from './adapter.ts';
import { HttpApi } from './http-api.ts';
import { addressOf, isPrivate, variablesOf } from './server-access.ts';

const variables = variablesOf('vault', '');

/** Errors of Vault for a wrapped key that belongs to another key or to another cluster. */
const foreign = /unable to decrypt|message authentication failed/;

interface Content {
  readonly ciphertext?: string;
  readonly plaintext?: string;
}

/** A key of the transit secrets engine of HashiCorp Vault or OpenBao. `path` is the mount, then the name of the key. */
export function vaultKey(path: string, { hashicorp }: HashicorpProviderSettings): KeyService {
  const { env } = hashicorp;
  if (!isPrivate(addressOf(variables, env))) {
    throw new TargetError(
      'refused',
      'VAULT_ADDR must start with https://, because the master key would be sent without encryption',
    );
  }
  const mount = path.slice(0, path.lastIndexOf('/'));
  const key = path.slice(mount.length + 1);
  const namespace = env['VAULT_NAMESPACE'] ?? '';
  const api = new HttpApi({
    variables,
    env,
    tokenHeader: 'x-vault-token',
    indexHeader: 'cache-control',
    headers: namespace === '' ? {} : { 'x-vault-namespace': namespace },
    help: 'docs/security/encryption.md',
  });
  /** Null: the key did not encrypt the content. */
  const call = async (
    action: 'encrypt' | 'decrypt',
    content: Content,
    clusterId: string,
    signal: AbortSignal,
  ): Promise<Content | null> => {
    // Versions before 1.13 ignore the associated data.
    const body = JSON.stringify({ ...content, associated_data: Buffer.from(clusterId).toString('base64') });
    const doing = `transit/${action}`;
    const response = await api.send({ method: 'PUT', path: `/v1/${mount}/${action}/${key}`, body, doing }, signal);
    const found = response.body as { readonly data?: Content; readonly errors?: unknown } | null;
    if (response.status === 200 && found?.data !== undefined) return found.data;
    if (response.status === 400 && foreign.test(String(found?.errors))) return null;
    const problem = `Vault does not accept the call (HTTP ${response.status}): check that the key ${path} exists and allows it`;
    throw new TargetError('unavailable', `${doing}: ${problem}`);
  };
  return {
    wrap: async (masterKey, clusterId, signal) => {
      const result = await call('encrypt', { plaintext: Buffer.from(masterKey).toString('base64') }, clusterId, signal);
      return new Uint8Array(Buffer.from(textOf(result?.ciphertext)));
    },
    unwrap: async (wrapped, clusterId, signal) => {
      const result = await call('decrypt', { ciphertext: Buffer.from(wrapped).toString() }, clusterId, signal);
      return result === null ? null : new Uint8Array(Buffer.from(textOf(result.plaintext), 'base64'));
    },
    close: () => api.close(),
  };
}

function textOf(text: string | undefined): string {
  if (text !== undefined) return text;
  throw new TargetError('connection-lost', 'Vault returned no key');
}
