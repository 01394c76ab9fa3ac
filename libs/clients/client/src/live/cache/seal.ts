import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';

/**
 * Format of an encrypted file: `env-cli sealed\n`, one byte for the version, 16 bytes of salt, the ciphertext and 16 bytes for
 * the authentication tag.
 *
 * The cipher is AES-256-GCM. Key and nonce are derived from the key of the caller and a random salt (HKDF-SHA-256, RFC 5869), so
 * that no pair is used twice. The magic string, the version, the salt and the binding of the caller are authenticated.
 */
export const sealMagic: Buffer = Buffer.from('env-cli sealed\n');
const versionNow = 1;
const saltBytes = 16;
const keyBytes = 32;
const nonceBytes = 12;
const tagBytes = 16;
const headerBytes = sealMagic.length + 1 + saltBytes;

/** Size of an AES-256 key. */
export const sealKeyBytes = keyBytes;

export type Unsealed = { readonly kind: 'opened'; readonly text: string } | { readonly kind: 'refused'; readonly why: string };

/** Encrypts a string. Decryption requires the same key and the same binding. */
export function seal(text: string, key: Uint8Array, binding: string): Buffer {
  const header = Buffer.concat([sealMagic, Buffer.of(versionNow), randomBytes(saltBytes)]);
  const { cipherKey, nonce } = keysOf(key, header);
  const cipher = createCipheriv('aes-256-gcm', cipherKey, nonce, { authTagLength: tagBytes });
  cipher.setAAD(Buffer.concat([header, Buffer.from(binding)]));
  return Buffer.concat([header, cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()]);
}

/** Decrypts a file, or returns why that is not possible. */
export function unseal(bytes: Buffer, key: Uint8Array, binding: string): Unsealed {
  if (!bytes.subarray(0, sealMagic.length).equals(sealMagic))
    return { kind: 'refused', why: 'it is not an encrypted cache file' };
  const version = bytes[sealMagic.length];
  if (version !== versionNow)
    return { kind: 'refused', why: `it has format version ${version}, and this client supports version ${versionNow}` };
  if (bytes.length < headerBytes + tagBytes) return { kind: 'refused', why: 'it is truncated' };
  const header = bytes.subarray(0, headerBytes);
  const { cipherKey, nonce } = keysOf(key, header);
  const decipher = createDecipheriv('aes-256-gcm', cipherKey, nonce, { authTagLength: tagBytes });
  decipher.setAAD(Buffer.concat([header, Buffer.from(binding)]));
  decipher.setAuthTag(bytes.subarray(-tagBytes));
  try {
    const text = Buffer.concat([decipher.update(bytes.subarray(headerBytes, -tagBytes)), decipher.final()]);
    return { kind: 'opened', text: text.toString('utf8') };
  } catch {
    return { kind: 'refused', why: 'it is damaged, or was encrypted with another key or for another environment' };
  }
}

function keysOf(key: Uint8Array, header: Buffer): { readonly cipherKey: Buffer; readonly nonce: Buffer } {
  const salt = header.subarray(sealMagic.length + 1);
  const derived = Buffer.from(hkdfSync('sha256', key, salt, 'env-cli sealed 1', keyBytes + nonceBytes));
  return { cipherKey: derived.subarray(0, keyBytes), nonce: derived.subarray(keyBytes) };
}
