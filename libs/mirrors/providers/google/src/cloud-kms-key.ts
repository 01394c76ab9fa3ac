import { TargetError } from '@env-cli/outbox';
import type { KeyService } from '@env-cli/provider-common';

import type { GoogleProviderSettings } from './adapter.ts';
import { crc32c } from './crc32c.ts';
import { RestApi } from './rest-api.ts';

const invalidArgument = 3;
const failedPrecondition = 9;

interface Encrypted {
  readonly ciphertext?: string;
  readonly ciphertextCrc32c?: string;
  readonly verifiedPlaintextCrc32c?: boolean;
  readonly verifiedAdditionalAuthenticatedDataCrc32c?: boolean;
}

interface Decrypted {
  readonly plaintext?: string;
  readonly plaintextCrc32c?: string;
}

/** A key of Cloud KMS. Checksums find bytes that changed on their way (documentation "Verifying end-to-end data integrity"). */
export function cloudKmsKey(name: string, { google }: GoogleProviderSettings): KeyService {
  const [, project = '', , location = ''] = name.split('/');
  const api = new RestApi('cloudkms', { project, location, serviceAccount: '' }, google.credentials);
  const call = async <Response>(action: 'encrypt' | 'decrypt', body: object, signal: AbortSignal): Promise<Response | null> => {
    const doing = `cloudkms ${action}`;
    const expected = action === 'decrypt' ? [invalidArgument, failedPrecondition] : [failedPrecondition];
    const { code, response } = await api.attempt<Response>(
      { method: 'POST', path: `v1/${name}:${action}`, body, doing, expected },
      signal,
    );
    if (code === failedPrecondition)
      throw new TargetError('unavailable', `${doing}: FAILED_PRECONDITION: the version of the key is disabled or destroyed`);
    return response;
  };
  return {
    wrap: async (masterKey, clusterId, signal) => {
      const body = { ...checked('plaintext', masterKey), ...checked('additionalAuthenticatedData', Buffer.from(clusterId)) };
      const encrypted = await call<Encrypted>('encrypt', body, signal);
      const isVerified = encrypted?.verifiedPlaintextCrc32c && encrypted.verifiedAdditionalAuthenticatedDataCrc32c;
      if (isVerified !== true) throw damaged('encrypt');
      return bytesOf(encrypted?.ciphertext, encrypted?.ciphertextCrc32c, 'encrypt');
    },
    unwrap: async (wrapped, clusterId, signal) => {
      const body = { ...checked('ciphertext', wrapped), ...checked('additionalAuthenticatedData', Buffer.from(clusterId)) };
      // Google returns INVALID_ARGUMENT if another key encrypted the master key, or for another cluster.
      const decrypted = await call<Decrypted>('decrypt', body, signal);
      return decrypted === null ? null : bytesOf(decrypted.plaintext, decrypted.plaintextCrc32c, 'decrypt');
    },
    close: () => undefined,
  };
}

/** A field with its checksum. 64-bit integers are strings in JSON. */
function checked(field: string, bytes: Uint8Array): Readonly<Record<string, string>> {
  return { [field]: Buffer.from(bytes).toString('base64'), [`${field}Crc32c`]: String(crc32c(bytes)) };
}

function bytesOf(text: string | undefined, sum: string | undefined, action: string): Uint8Array {
  const bytes = new Uint8Array(Buffer.from(text ?? '', 'base64'));
  if (bytes.length === 0 || String(crc32c(bytes)) !== sum) throw damaged(action);
  return bytes;
}

function damaged(action: string): TargetError {
  return new TargetError('connection-lost', `cloudkms ${action}: the bytes changed on their way`);
}
