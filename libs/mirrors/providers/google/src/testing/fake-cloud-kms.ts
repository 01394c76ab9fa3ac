import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';

import { crc32c } from '../crc32c.ts';
import { FakeRest, type ReceivedRequest, RestRefused } from './fake-rest.ts';

const nonceBytes = 12;
const tagBytes = 16;

/**
 * Our own fake of two calls of Cloud KMS: `cryptoKeys.encrypt` and `cryptoKeys.decrypt`. It is written from the REST reference
 * and from the comments in google/cloud/kms/v1/service.proto. Nothing here was compared with the real service.
 */
export class FakeCloudKms extends FakeRest {
  readonly #keys = new Map<string, Buffer>();
  /** Names of keys whose versions are disabled. */
  readonly disabled = new Set<string>();
  /** Changes the response, as a broken connection could. */
  damages = false;

  static async start(): Promise<FakeCloudKms> {
    return new FakeCloudKms().listen();
  }

  createKey(id: string): string {
    const name = `projects/test-project/locations/europe-west1/keyRings/clusters/cryptoKeys/${id}`;
    this.#keys.set(name, randomBytes(32));
    return name;
  }

  protected override handle({ path, body }: ReceivedRequest): object {
    const [, name = '', action = ''] = /^\/v1\/(.*):(encrypt|decrypt)$/.exec(path) ?? [];
    const key = this.#keys.get(name);
    if (key === undefined) throw new RestRefused(404, 'NOT_FOUND', `CryptoKey ${name} not found.`);
    if (this.disabled.has(name)) throw new RestRefused(400, 'FAILED_PRECONDITION', `${name}/cryptoKeyVersions/1 is not enabled.`);
    const additional = checkedBytes(body, 'additionalAuthenticatedData');
    if (action === 'encrypt') {
      const nonce = randomBytes(nonceBytes);
      const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(additional);
      const sealed = Buffer.concat([nonce, cipher.update(checkedBytes(body, 'plaintext')), cipher.final(), cipher.getAuthTag()]);
      return {
        name: `${name}/cryptoKeyVersions/1`,
        ...this.#checked('ciphertext', sealed),
        verifiedPlaintextCrc32c: true,
        verifiedAdditionalAuthenticatedDataCrc32c: true,
      };
    }
    const sealed = checkedBytes(body, 'ciphertext');
    const cipher = createDecipheriv('aes-256-gcm', key, sealed.subarray(0, nonceBytes)).setAAD(additional);
    cipher.setAuthTag(sealed.subarray(-tagBytes));
    try {
      return this.#checked('plaintext', Buffer.concat([cipher.update(sealed.subarray(nonceBytes, -tagBytes)), cipher.final()]));
    } catch {
      throw new RestRefused(400, 'INVALID_ARGUMENT', 'Decryption failed: the ciphertext is invalid.');
    }
  }

  #checked(field: string, bytes: Buffer): object {
    return { [field]: bytes.toString('base64'), [`${field}Crc32c`]: String(crc32c(bytes) + (this.damages ? 1 : 0)) };
  }
}

/** Refuses bytes that do not match their checksum. */
function checkedBytes(body: Readonly<Record<string, string>>, field: string): Buffer {
  const bytes = Buffer.from(body[field] ?? '', 'base64');
  if (String(crc32c(bytes)) !== body[`${field}Crc32c`])
    throw new RestRefused(400, 'INVALID_ARGUMENT', `${field}_crc32c does not match.`);
  return bytes;
}
