import { LRUCache } from 'lru-cache';

import type { SecretPlace } from './secrets.ts';

/** Size of the cache, and the overhead of an entry, in bytes. */
const cachedBytesMax = 32 * 1024 * 1024;
const entryBytes = 250;
/** Number of variables whose replaced values are removed early. Without this, a few that change often would fill the cache. */
const trackedVariablesMax = 4096;
/** Watches need the values before and after a change, and some of them are a few changes behind. */
const valuesPerVariableMax = 8;
/**
 * A full cache takes only one of this many values. If reads are spread over more values than fit, an entry costs several times its
 * decryption, and is evicted before its next use. A value that is read often still gets in.
 */
const offersPerEntry = 31;

interface DecryptedValue {
  readonly place: SecretPlace;
  readonly text: Uint8Array;
}

const sizeOf = ({ text }: DecryptedValue): number => text.length + entryBytes;

/**
 * Caches decrypted values of variables that are not secret. Such values are encrypted unless a client declares them, and a
 * decryption costs more than the rest of a read. Secrets are never cached.
 */
export class DecryptedValueCache {
  /** By nonce. */
  readonly #values: LRUCache<string, DecryptedValue>;
  /** The keys in `#values` for each variable, oldest first. */
  readonly #keys = new LRUCache<string, string[]>({ max: trackedVariablesMax });
  #offers = 0;

  constructor(bytesMax: number = cachedBytesMax) {
    this.#values = new LRUCache({ maxSize: bytesMax, sizeCalculation: sizeOf });
  }

  /** The value with this nonce, or null if it is not cached for this variable. */
  find(nonce: Uint8Array, { namespace, environment, variable }: SecretPlace): Uint8Array | null {
    const found = this.#values.peek(keyOf(nonce));
    if (found === undefined) return null;
    // A value that was moved on the disk must not decrypt, because it is bound to its variable.
    const { place } = found;
    const isSamePlace = place.variable === variable && place.environment === environment && place.namespace === namespace;
    return isSamePlace ? found.text : null;
  }

  add(nonce: Uint8Array, place: SecretPlace, text: Uint8Array): void {
    const value = { place, text };
    const isFull = this.#values.calculatedSize + sizeOf(value) > this.#values.maxSize;
    if (isFull && this.#offers++ % offersPerEntry !== 0) return;
    const key = keyOf(nonce);
    if (this.#values.has(key)) return;
    const name = `${place.namespace} ${place.environment} ${place.variable}`;
    const keys = this.#keys.get(name) ?? [];
    if (keys.push(key) > valuesPerVariableMax) this.#values.delete(keys.shift()!);
    this.#keys.set(name, keys);
    this.#values.set(key, value);
  }
}

/** Converts the 12 bytes of a nonce to a string of 6 characters. */
function keyOf(nonce: Uint8Array): string {
  const pair = (at: number): number => (nonce[at]! << 8) | nonce[at + 1]!;
  return String.fromCharCode(pair(0), pair(2), pair(4), pair(6), pair(8), pair(10));
}
