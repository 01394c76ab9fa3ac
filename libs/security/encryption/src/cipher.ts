import { type CipherGCMTypes, createCipheriv, createDecipheriv, type KeyObject } from 'node:crypto';

import type { CipherName } from './cipher-names.ts';

/** The tag follows the ciphertext. */
export const tagBytes = 16;

/** Authenticated encryption with one key and nonces of 96 bits. */
export interface Cipher {
  readonly name: CipherName;
  encrypt(nonce: Uint8Array, authenticatedData: Uint8Array, text: Uint8Array): Uint8Array;
  /** Null if the key or any argument differs from the encryption. */
  decrypt(nonce: Uint8Array, authenticatedData: Uint8Array, sealed: Uint8Array): Uint8Array | null;
}

/** A cipher of `node:crypto`. */
export function builtInCipher(name: CipherName, key: KeyObject): Cipher {
  // Both ciphers have the same methods, but the overloads of Node.js accept no union of their names.
  const algorithm = name as CipherGCMTypes;
  return {
    name,
    encrypt(nonce, authenticatedData, text) {
      const sealing = createCipheriv(algorithm, key, nonce, { authTagLength: tagBytes });
      sealing.setAAD(authenticatedData);
      const sealed = new Uint8Array(text.length + tagBytes);
      sealed.set(sealing.update(text));
      // `update` has returned the complete ciphertext. This call creates the tag.
      sealing.final();
      sealed.set(sealing.getAuthTag(), text.length);
      return sealed;
    },
    decrypt(nonce, authenticatedData, sealed) {
      if (sealed.length < tagBytes) return null;
      const plaintextBytes = sealed.length - tagBytes;
      const opening = createDecipheriv(algorithm, key, nonce, { authTagLength: tagBytes });
      opening.setAAD(authenticatedData);
      opening.setAuthTag(sealed.subarray(plaintextBytes));
      const text = opening.update(sealed.subarray(0, plaintextBytes));
      try {
        // `update` has returned the complete plaintext. This call checks the tag.
        opening.final();
      } catch {
        return null;
      }
      return text;
    },
  };
}
