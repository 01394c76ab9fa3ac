import { TargetError } from '@env-cli/outbox';
import type { KeyService } from '@env-cli/provider-common';

import { reasonOf, targetErrorOf } from './failure.ts';
import { JsonClient } from './json-client.ts';
import type { AzureProviderSettings } from './settings.ts';

const apiVersion = '7.4';
/** RSA has no associated data, so Azure does not bind the master key to its cluster. */
const algorithm = 'RSA-OAEP-256';

/** Explanations of errors that an operator can correct. */
const problems: Readonly<Record<string, string>> = {
  KeyDisabled: 'the key is disabled. Enable it',
  KeyNotFound: 'the key does not exist. If it was deleted, recover it',
  ForbiddenByRbac: 'the identity needs the role Key Vault Crypto Service Encryption User',
  ForbiddenByPolicy: 'the identity needs the key permissions Wrap Key and Unwrap Key',
};

/** A version of an RSA key in Azure Key Vault. */
export function vaultKey(url: string, { azure }: AzureProviderSettings): KeyService {
  const { hostname } = new URL(url);
  const identity = { credential: 'default', tenantId: azure.tenantId, clientId: '', subscriptionId: '' };
  const client = new JsonClient(`https://${hostname.slice(hostname.indexOf('.') + 1)}`, identity, azure.credentials);
  const call = async (action: 'wrapkey' | 'unwrapkey', bytes: Uint8Array, signal: AbortSignal): Promise<Uint8Array> => {
    const body = { alg: algorithm, value: Buffer.from(bytes).toString('base64url') };
    try {
      const { value } = await client.send<{ value?: string }>(`${url}/${action}?api-version=${apiVersion}`, {
        method: 'POST',
        body,
        signal,
      });
      if (value === undefined) throw new TargetError('connection-lost', `${action}: Azure returned no key`);
      return new Uint8Array(Buffer.from(value, 'base64url'));
    } catch (error) {
      const reason = reasonOf(error);
      const problem = Object.hasOwn(problems, reason) ? problems[reason] : undefined;
      throw problem === undefined
        ? targetErrorOf(error, action)
        : new TargetError('unavailable', `${action}: ${reason}: ${problem}`);
    }
  };
  return {
    wrap: (masterKey, _clusterId, signal) => call('wrapkey', masterKey, signal),
    unwrap: (wrapped, _clusterId, signal) => call('unwrapkey', wrapped, signal),
    close: () => undefined,
  };
}
