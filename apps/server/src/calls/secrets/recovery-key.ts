import {
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';

import { keyBytes, unwrapKey, wrapKey } from '@env-cli/encryption';
import { equalBytes } from '@env-cli/support';

/**
 * A recovery key is an X25519 key pair. The cluster knows only the public key, so that it can wrap each new master key for it. The
 * operator keeps the private key.
 *
 * The wrapped master key consists of the public key, a public key that was created for this purpose, and the master key, which is
 * encrypted with a key that derives from both (ECIES).
 */
const recoveryKeyPurpose = 'env-cli recovery key, 1';

/** Headers of X25519 keys in DER (RFC 8410). The raw key follows. */
const publicHeader = Buffer.from('302a300506032b656e032100', 'hex');
const privateHeader = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** Wraps a master key for a recovery key. Null if the public key is not valid. */
export function wrapForRecovery(publicKey: Uint8Array, masterKey: Uint8Array, clusterId: string): Uint8Array | null {
  if (publicKey.length !== keyBytes) return null;
  const once = generateKeyPairSync('x25519');
  const oncePublic = rawPublicKey(once.publicKey);
  const key = sharedKey(once.privateKey, publicKey, [oncePublic, publicKey]);
  return key === null ? null : Buffer.concat([publicKey, oncePublic, wrapKey(key, clusterId, masterKey)]);
}

/** Whether a master key was wrapped for this recovery key. */
export function isWrappedFor(privateKey: KeyObject, wrapped: Uint8Array): boolean {
  return equalBytes(rawPublicKey(createPublicKey(privateKey)), recoveryPublicKeyOf(wrapped));
}

/** Unwraps the result of {@link wrapForRecovery}. Null if the bytes were changed or belong to another cluster. */
export function unwrapWithRecovery(privateKey: KeyObject, wrapped: Uint8Array, clusterId: string): Uint8Array | null {
  const publicKey = recoveryPublicKeyOf(wrapped);
  const oncePublic = wrapped.subarray(keyBytes, 2 * keyBytes);
  const key = sharedKey(privateKey, oncePublic, [oncePublic, publicKey]);
  return key === null ? null : unwrapKey(key, clusterId, wrapped.subarray(2 * keyBytes));
}

/** The public key for which a master key was wrapped. */
export function recoveryPublicKeyOf(wrapped: Uint8Array): Uint8Array {
  return wrapped.subarray(0, keyBytes);
}

/** Converts the 32 bytes of a private key. */
export function recoveryKeyOf(bytes: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([privateHeader, bytes]), format: 'der', type: 'pkcs8' });
}

function rawPublicKey(key: KeyObject): Uint8Array {
  return new Uint8Array(key.export({ format: 'der', type: 'spki' }).subarray(publicHeader.length));
}

function sharedKey(privateKey: KeyObject, publicKey: Uint8Array, context: readonly Uint8Array[]): KeyObject | null {
  let secret: Buffer;
  try {
    const other = createPublicKey({ key: Buffer.concat([publicHeader, publicKey]), format: 'der', type: 'spki' });
    secret = diffieHellman({ privateKey, publicKey: other });
  } catch {
    // A public key of a small order has no secret.
    return null;
  }
  return createSecretKey(Buffer.from(hkdfSync('sha256', secret, Buffer.concat(context), recoveryKeyPurpose, keyBytes)));
}
