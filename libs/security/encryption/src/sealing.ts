import { createHmac, hkdfSync, type KeyObject, randomFillSync } from 'node:crypto';

import { nonceBytes, type VariableValue } from '@env-cli/keyspace';
import { ByteWriter } from '@env-cli/support';

import { builtInCipher, type Cipher, tagBytes } from './cipher.ts';
import type { SecretPlace } from './secret-place.ts';

/** Length of all keys. */
export const keyBytes = 32;

type SealedValue = Extract<VariableValue, { readonly kind: 'sealed' }>;

/** Number of nonces to generate at a time. A system call costs more than an encryption. */
const noncesAtOnce = 256;
let nonces = new Uint8Array(0);
let noncesUsed = noncesAtOnce;

/** Returns 96 random bits (SP 800-38D §8.2.2) that were never used. */
function freshNonce(): Uint8Array {
  if (noncesUsed === noncesAtOnce) {
    // Earlier nonces are views of the previous array.
    nonces = randomFillSync(new Uint8Array(noncesAtOnce * nonceBytes));
    noncesUsed = 0;
  }
  const start = noncesUsed++ * nonceBytes;
  return nonces.subarray(start, start + nonceBytes);
}

const writer = new ByteWriter(1024);

/** The start of the authenticated data for the last environment. Most calls are for its next variable. */
let last: { readonly namespace: string; readonly environment: string; readonly start: Uint8Array } | undefined;
const startWriter = new ByteWriter(1024);

/**
 * The data that is authenticated with a value: its location, each part with its length. A value that is moved to another variable
 * does not decrypt. The result is valid until the next call.
 */
function authenticatedDataOf({ namespace, environment, variable }: SecretPlace): Uint8Array {
  if (last?.environment !== environment || last.namespace !== namespace)
    last = { namespace, environment, start: startWriter.text('env-cli value').text(namespace).text(environment).lend() };
  return writer.raw(last.start).text(variable).lend();
}

/** Encrypts the value of a variable. */
export function sealValue(cipher: Cipher, keyId: number, place: SecretPlace, text: Uint8Array): SealedValue {
  const nonce = freshNonce();
  return {
    kind: 'sealed',
    keyId,
    nonce,
    bytes: cipher.encrypt(nonce, authenticatedDataOf(place), text),
    plainLengthBytes: text.length,
  };
}

/** Decrypts the result of {@link sealValue}. Null if the key or the variable is another one, or if the value was changed. */
export function openValue(cipher: Cipher, place: SecretPlace, { nonce, bytes }: SealedValue): Uint8Array | null {
  return cipher.decrypt(nonce, authenticatedDataOf(place), bytes);
}

/** Wraps a key for `purpose`. The result consists of nonce, ciphertext and tag. */
export function wrapKey(master: KeyObject, purpose: string, key: Uint8Array): Uint8Array {
  const nonce = freshNonce();
  return Buffer.concat([nonce, builtInCipher('aes-256-gcm', master).encrypt(nonce, Buffer.from(purpose), key)]);
}

/** Unwraps the result of {@link wrapKey}. Null if the master key or the purpose is another one. */
export function unwrapKey(master: KeyObject, purpose: string, wrapped: Uint8Array): Uint8Array | null {
  if (wrapped.length !== nonceBytes + keyBytes + tagBytes) return null;
  return builtInCipher('aes-256-gcm', master).decrypt(
    wrapped.subarray(0, nonceBytes),
    Buffer.from(purpose),
    wrapped.subarray(nonceBytes),
  );
}

/** Derives check bytes from a key. They identify the key for this purpose and do not reveal it. */
export function checkOf(key: Uint8Array, purpose: string, bytes: number): Uint8Array {
  return new Uint8Array(createHmac('sha256', key).update(`env-cli key check: ${purpose}`).digest().subarray(0, bytes));
}

/**
 * Derives the seed of a key pair for sealed values. Values in repositories depend on this derivation, so it must never change. The
 * hash key is not the salt, because HKDF would then use it in the same way as the hashes that clients can read.
 */
export function sealingSeedOf({ hashKey, dataKey }: { readonly hashKey: KeyObject; readonly dataKey: KeyObject }): Uint8Array {
  const material = Buffer.concat([hashKey.export(), dataKey.export()]);
  return new Uint8Array(hkdfSync('sha256', material, '', 'env-cli sealing key v1', keyBytes));
}
