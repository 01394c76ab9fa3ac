import type { KeyObject } from 'node:crypto';

import { builtInCipher, type Cipher, type CipherName, tagBytes } from '@env-cli/encryption';

/** Up to this length, libsodium is faster, because `node:crypto` creates several objects for each value (decision 122). */
const shortValueBytesMax = 1024;

/** The fastest implementation of a cipher. A member with only AES keys never loads libsodium. */
export async function loadCipher(name: CipherName, key: KeyObject): Promise<Cipher> {
  const builtIn = builtInCipher(name, key);
  if (name === 'aes-256-gcm') return builtIn;
  const { default: sodium } = await import('libsodium-wrappers');
  await sodium.ready;
  const { crypto_aead_chacha20poly1305_ietf_encrypt: encrypt, crypto_aead_chacha20poly1305_ietf_decrypt: decrypt } = sodium;
  const keyBytes = key.export();
  return {
    name,
    encrypt: (nonce, authenticatedData, text) =>
      text.length > shortValueBytesMax
        ? builtIn.encrypt(nonce, authenticatedData, text)
        : encrypt(text, authenticatedData, null, nonce, keyBytes),
    decrypt(nonce, authenticatedData, sealed) {
      if (sealed.length > shortValueBytesMax + tagBytes) return builtIn.decrypt(nonce, authenticatedData, sealed);
      try {
        return decrypt(null, sealed, authenticatedData, nonce, keyBytes);
      } catch {
        // The tag is wrong or incomplete.
        return null;
      }
    },
  };
}
