import { createHmac, hash, type KeyObject } from 'node:crypto';

import { keyedHashBytes } from '@env-cli/environments';
import { assert } from '@env-cli/support';

/** Up to this length, the objects of `createHmac` cost more than the hash itself. */
const shortValueBytesMax = 4096;
const blockBytes = 64;
const digestBytes = 32;

/** HMAC-SHA256 (RFC 2104) of short values, by two calls that create no native objects. */
export class ShortValueHmac {
  /** The padded key, followed by the value and by its hash. */
  readonly #inner = new Uint8Array(blockBytes + shortValueBytesMax).fill(0x36);
  readonly #outer = new Uint8Array(blockBytes + digestBytes).fill(0x5c);

  constructor(key: Uint8Array) {
    assert(key.length <= blockBytes, 'a hash key fits into one block');
    for (const [at, byte] of key.entries()) {
      this.#inner[at]! ^= byte;
      this.#outer[at]! ^= byte;
    }
  }

  hash(text: Uint8Array): Uint8Array {
    this.#inner.set(text, blockBytes);
    hashInto(this.#outer, blockBytes, this.#inner.subarray(0, blockBytes + text.length));
    return hashInto(new Uint8Array(keyedHashBytes), 0, this.#outer);
  }
}

/** Fills the rest of `target`. The hash passes through a string, which costs much less than a buffer. */
function hashInto(target: Uint8Array, start: number, bytes: Uint8Array): Uint8Array {
  const digest = hash('sha256', bytes, 'binary');
  for (let at = start; at < target.length; at++) target[at] = digest.charCodeAt(at - start);
  return target;
}

const preparedKeys = new WeakMap<KeyObject, ShortValueHmac>();

/**
 * The keyed hash of a value. It is equal for equal values of a cluster, and reveals nothing without the key. Returns the same as
 * `keyedHash` of `@env-cli/environments`, but faster.
 */
export function keyedHash(key: KeyObject, text: Uint8Array): Uint8Array {
  if (text.length > shortValueBytesMax) return createHmac('sha256', key).update(text).digest().subarray(0, keyedHashBytes);
  let prepared = preparedKeys.get(key);
  if (prepared === undefined) {
    prepared = new ShortValueHmac(key.export());
    preparedKeys.set(key, prepared);
  }
  return prepared.hash(text);
}
