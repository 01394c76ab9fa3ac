/** Hashes for code that cannot use `node:crypto`: the pure libraries and the console. */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 as hash } from '@noble/hashes/sha2.js';

/** Returns the 32-byte hash. */
export function sha256(bytes: Uint8Array): Uint8Array {
  return hash(bytes);
}

/** Returns the 32-byte keyed hash. */
export function hmacSha256(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  return hmac(hash, key, bytes);
}
