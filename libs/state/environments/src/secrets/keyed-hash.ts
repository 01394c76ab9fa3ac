import { hmacSha256 } from '@env-cli/support';

/** Bytes of a keyed hash. */
export const keyedHashBytes = 16;

/** Compares values without revealing them: the first half of HMAC-SHA256 with the key of the cluster. */
export function keyedHash(key: Uint8Array, text: Uint8Array): Uint8Array {
  return hmacSha256(key, text).subarray(0, keyedHashBytes);
}
