/**
 * Hybrid Public Key Encryption (RFC 9180) of one message in base mode, with DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and AES-128-GCM.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  type KeyObject,
  randomBytes,
} from 'node:crypto';

export interface KeyPair {
  readonly privateKey: KeyObject;
  readonly publicKey: Uint8Array;
}

/** What a message is bound to. It opens only with the same bytes. */
interface Binding {
  readonly info: Uint8Array;
  readonly aad: Uint8Array;
}

export const publicKeyBytes = 32;
export const tagBytes = 16;

const cipher = 'aes-128-gcm';
const kemSuite = Buffer.from('KEM\x00\x20', 'latin1');
const hpkeSuite = Buffer.from('HPKE\x00\x20\x00\x01\x00\x01', 'latin1');
/** The DER bytes before a raw X25519 key (RFC 8410 §7). */
const privateKeyPrefix = Buffer.from('302e020100300506032b656e04220420', 'hex');
const baseMode = Uint8Array.of(0);
const none = new Uint8Array(0);

/** Derives a key pair from at least 32 secret bytes (§7.1.3). */
export function deriveKeyPair(seed: Uint8Array): KeyPair {
  const raw = expand(kemSuite, extract(kemSuite, none, 'dkp_prk', seed), 'sk', none, 32);
  const privateKey = createPrivateKey({ key: Buffer.concat([privateKeyPrefix, raw]), format: 'der', type: 'pkcs8' });
  return { privateKey, publicKey: Buffer.from(createPublicKey(privateKey).export({ format: 'jwk' }).x!, 'base64url') };
}

/** Returns the encapsulated key, the ciphertext and the tag. Only test vectors pass `ephemeral`. */
export function hpkeSeal(
  recipient: Uint8Array,
  { info, aad }: Binding,
  plaintext: Uint8Array,
  ephemeral: KeyPair = deriveKeyPair(randomBytes(32)),
): Buffer {
  const { key, nonce } = keySchedule(agree(ephemeral, recipient), Buffer.concat([ephemeral.publicKey, recipient]), info);
  const sealing = createCipheriv(cipher, key, nonce).setAAD(aad);
  return Buffer.concat([ephemeral.publicKey, sealing.update(plaintext), sealing.final(), sealing.getAuthTag()]);
}

/** Opens the result of {@link hpkeSeal}. Null if the key or the binding is another one, or if the bytes were changed. */
export function hpkeOpen(recipient: KeyPair, { info, aad }: Binding, sealed: Uint8Array): Buffer | null {
  if (sealed.length < publicKeyBytes + tagBytes) return null;
  const encapsulated = sealed.subarray(0, publicKeyBytes);
  try {
    const { key, nonce } = keySchedule(agree(recipient, encapsulated), Buffer.concat([encapsulated, recipient.publicKey]), info);
    const opening = createDecipheriv(cipher, key, nonce, { authTagLength: tagBytes });
    opening.setAAD(aad).setAuthTag(sealed.subarray(-tagBytes));
    return Buffer.concat([opening.update(sealed.subarray(publicKeyBytes, -tagBytes)), opening.final()]);
  } catch {
    return null;
  }
}

/** Throws if the result is all zeros, as §7.1.4 requires. OpenSSL makes this check. */
function agree({ privateKey }: KeyPair, other: Uint8Array): Buffer {
  const key = { kty: 'OKP', crv: 'X25519', x: Buffer.from(other).toString('base64url') };
  return diffieHellman({ privateKey, publicKey: createPublicKey({ key, format: 'jwk' }) });
}

/** `ExtractAndExpand` (§4.1), then `KeySchedule` (§5.1). */
function keySchedule(agreed: Uint8Array, kemContext: Uint8Array, info: Uint8Array): { key: Buffer; nonce: Buffer } {
  const shared = expand(kemSuite, extract(kemSuite, none, 'eae_prk', agreed), 'shared_secret', kemContext, 32);
  const context = Buffer.concat([
    baseMode,
    extract(hpkeSuite, none, 'psk_id_hash', none),
    extract(hpkeSuite, none, 'info_hash', info),
  ]);
  const secret = extract(hpkeSuite, shared, 'secret', none);
  return { key: expand(hpkeSuite, secret, 'key', context, 16), nonce: expand(hpkeSuite, secret, 'base_nonce', context, 12) };
}

/** `LabeledExtract` (§4). */
function extract(suite: Uint8Array, salt: Uint8Array, label: string, material: Uint8Array): Buffer {
  return createHmac('sha256', salt).update('HPKE-v1').update(suite).update(label).update(material).digest();
}

/** `LabeledExpand` (§4) for at most 32 bytes, which is one block of HKDF. */
function expand(suite: Uint8Array, key: Uint8Array, label: string, info: Uint8Array, lengthBytes: number): Buffer {
  const block = createHmac('sha256', key).update(Uint8Array.of(0, lengthBytes)).update('HPKE-v1').update(suite).update(label);
  return block.update(info).update(Uint8Array.of(1)).digest().subarray(0, lengthBytes);
}
