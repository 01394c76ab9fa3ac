import { createHash } from 'node:crypto';

import type { Stamp } from '@env-cli/mirroring';

/** The namespace of the tokens (RFC 9562 §6.6), a random UUID. */
const namespace = '5f0c1f0e-7d0b-4a4e-9b53-0f6d7f3b8a21';

/**
 * The `ClientRequestToken` of a write, which becomes the ID of the version. It is a UUID of version 5, derived from the owner and
 * the content. The same write therefore has the same token on every member and at every attempt, and creates one version.
 *
 * The token includes the keyed hash, because the value of a revision can change with the options of the mirror. AWS would reject
 * a known token with another value.
 */
export function requestToken(key: string, stamp: Stamp): string {
  const { clusterId, epoch, mirror, environment, revision, valueHash } = stamp;
  const digest = createHash('sha1')
    .update(Buffer.from(namespace.replaceAll('-', ''), 'hex'))
    // No part contains a zero byte, so the joined string is unique.
    .update([clusterId, epoch, mirror, environment, key, revision, valueHash].join('\0'))
    .digest();
  digest[6] = (digest[6]! & 0x0f) | 0x50;
  digest[8] = (digest[8]! & 0x3f) | 0x80;
  const hex = digest.toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join('-');
}

/** Whether the ID of a version can be a {@link requestToken}. The tools of AWS generate random UUIDs, of version 4. */
export function canBeRequestToken(versionId: string): boolean {
  return /^[0-9a-f]{8}-[0-9a-f]{4}-5/.test(versionId);
}
