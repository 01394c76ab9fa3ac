// oxlint-disable-next-line typescript/triple-slash-reference -- the package has no types, and other projects compile this file too
/// <reference path="./libsodium.d.ts" />
import { type KeyObject, randomInt } from 'node:crypto';

import { builtInCipher, type Cipher, type CipherName, keyBytes, tagBytes } from '@env-cli/encryption';
import { nonceBytes } from '@env-cli/keyspace';
import { assert, ByteWriter } from '@env-cli/support';

/** Up to this length, libsodium is faster, because `node:crypto` creates several objects for each value (decision 122). */
const shortValueBytesMax = 1024;
const authenticatedBytesMax = 1024;

/** The fastest implementation of a cipher. A member with only AES keys never loads libsodium. */
export async function loadCipher(name: CipherName, key: KeyObject): Promise<Cipher> {
  const builtIn = builtInCipher(name, key);
  if (name === 'aes-256-gcm') return builtIn;
  const short = await (shortValueCipher ??= loadShortValueCipher());
  const bytes = key.export();
  assert(bytes.length === keyBytes, 'a data key has 32 bytes');
  return {
    name,
    encrypt: (nonce, authenticatedData, text) =>
      fits(nonce, authenticatedData, text.length)
        ? short.encrypt(bytes, nonce, authenticatedData, text)
        : builtIn.encrypt(nonce, authenticatedData, text),
    decrypt: (nonce, authenticatedData, sealed) =>
      fits(nonce, authenticatedData, sealed.length - tagBytes)
        ? short.decrypt(bytes, nonce, authenticatedData, sealed)
        : builtIn.decrypt(nonce, authenticatedData, sealed),
  };
}

/** Whether the arguments fit into their places in the memory of libsodium. */
function fits(nonce: Uint8Array, authenticatedData: Uint8Array, textBytes: number): boolean {
  const isShort = textBytes >= 0 && textBytes <= shortValueBytesMax;
  return isShort && nonce.length === nonceBytes && authenticatedData.length <= authenticatedBytesMax;
}

type Operation<Result> = (key: Uint8Array, nonce: Uint8Array, authenticatedData: Uint8Array, input: Uint8Array) => Result;

interface ShortValueCipher {
  readonly encrypt: Operation<Uint8Array>;
  readonly decrypt: Operation<Uint8Array | null>;
}

let shortValueCipher: Promise<ShortValueCipher> | undefined;

/** All calls use the same places in the memory of libsodium. The package `libsodium-wrappers` would allocate five for each value. */
async function loadShortValueCipher(): Promise<ShortValueCipher> {
  const { default: load } = await import('libsodium');
  const sodium = await load({ getRandomValue: () => randomInt(2 ** 32) });
  const { _sodium_init: initialize, _malloc: allocate } = sodium;
  const { _crypto_aead_chacha20poly1305_ietf_encrypt: encrypt, _crypto_aead_chacha20poly1305_ietf_decrypt: decrypt } = sodium;
  assert(initialize() >= 0, 'libsodium starts');
  const [keyAt, nonceAt, dataAt] = [allocate(keyBytes), allocate(nonceBytes), allocate(authenticatedBytesMax)];
  const [inputAt, outputAt] = [allocate(shortValueBytesMax + tagBytes), allocate(shortValueBytesMax + tagBytes)];
  // Only a further allocation could replace this array.
  const memory = sodium.HEAPU8;
  // A ciphertext is kept only until its command is encoded.
  const ciphertexts = new ByteWriter(16 * 1024);
  let placedKey: Uint8Array | undefined;
  const place: Operation<void> = (key, nonce, authenticatedData, input) => {
    if (key !== placedKey) memory.set((placedKey = key), keyAt);
    memory.set(nonce, nonceAt);
    memory.set(authenticatedData, dataAt);
    memory.set(input, inputAt);
  };
  return {
    encrypt(key, nonce, data, text) {
      place(key, nonce, data, text);
      assert(
        encrypt(outputAt, 0, inputAt, text.length, 0, dataAt, data.length, 0, 0, nonceAt, keyAt) === 0,
        'libsodium encrypts',
      );
      return ciphertexts.range(memory, outputAt, outputAt + text.length + tagBytes).cut();
    },
    decrypt(key, nonce, data, sealed) {
      place(key, nonce, data, sealed);
      const isAuthentic = decrypt(outputAt, 0, 0, inputAt, sealed.length, 0, dataAt, data.length, 0, nonceAt, keyAt) === 0;
      // Each value gets its own memory, so that it keeps no other secret alive.
      return isAuthentic ? memory.slice(outputAt, outputAt + sealed.length - tagBytes) : null;
    },
  };
}
