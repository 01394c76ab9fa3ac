/** The formats of sealed values and of public keys. docs/environments/gitops.md specifies them for other clients. */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';

import { hpkeOpen, hpkeSeal, type KeyPair, publicKeyBytes, tagBytes } from './hpke.ts';

/** The variable that a value is sealed for. */
export interface SealedPlace {
  readonly namespace: string;
  readonly environment: string;
  readonly variable: string;
}

/** A decoded sealed value or public key. */
export interface KeyedBytes {
  /** The number of the key in its cluster. */
  readonly keyId: number;
  /** The number and the fingerprint of the key. */
  readonly head: Buffer;
  readonly body: Buffer;
}

const valuePrefix = 'sealed:v1:';
const keyPrefix = 'sealing-key:v1:';
const keyIdBytes = 2;
const headBytes = 8;
const info = Buffer.from('env-cli sealed value v1');

/** Values are padded to a multiple of this length, so that a repository does not show the length of a password. */
const blockBytes = 32;
/** UTF-8 never contains this byte. */
const paddingByte = 0xff;

export function encodeSealingKey(keyId: number, publicKey: Uint8Array): string {
  return keyPrefix + Buffer.concat([headOf(keyId, publicKey), publicKey]).toString('base64url');
}

/** Null if the string is not a public key, or was changed. */
export function decodeSealingKey(encoded: string): KeyedBytes | null {
  const key = decode(keyPrefix, encoded);
  return key?.body.length === publicKeyBytes && namesKey(key, key.body) ? key : null;
}

/** Null if the string does not have the form of a sealed value. */
export function decodeSealedValue(encoded: string): KeyedBytes | null {
  const sealed = decode(valuePrefix, encoded);
  const paddedBytes = (sealed?.body.length ?? 0) - publicKeyBytes - tagBytes;
  return paddedBytes > 0 && paddedBytes % blockBytes === 0 ? sealed : null;
}

/** Whether the head has the fingerprint of this key. */
export function namesKey({ keyId, head }: KeyedBytes, publicKey: Uint8Array): boolean {
  return head.equals(headOf(keyId, publicKey));
}

/** Encrypts a value. Each call returns another string. */
export function encodeSealedValue(key: KeyedBytes, place: SealedPlace, value: string): string {
  const padded = Buffer.alloc((Math.floor(Buffer.byteLength(value) / blockBytes) + 1) * blockBytes, paddingByte);
  padded.write(value);
  return valuePrefix + Buffer.concat([key.head, hpkeSeal(key.body, { info, aad: aadOf(place) }, padded)]).toString('base64url');
}

/** Null if the value was sealed for another key or variable, or was changed. */
export function openSealedValue(pair: KeyPair, place: SealedPlace, sealed: KeyedBytes): string | null {
  const padded = hpkeOpen(pair, { info, aad: aadOf(place) }, sealed.body);
  if (padded === null) return null;
  const value = padded.subarray(0, padded.findLastIndex((byte) => byte !== paddingByte) + 1);
  return isUtf8(value) ? value.toString() : null;
}

/** No valid name contains a line break. */
function aadOf({ namespace, environment, variable }: SealedPlace): Buffer {
  return Buffer.from(`${namespace}\n${environment}\n${variable}`);
}

function headOf(keyId: number, publicKey: Uint8Array): Buffer {
  const id = Buffer.alloc(keyIdBytes);
  id.writeUInt16BE(keyId);
  return Buffer.concat([id, createHash('sha256').update(id).update(publicKey).digest()], headBytes);
}

function decode(prefix: string, encoded: string): KeyedBytes | null {
  if (!encoded.startsWith(prefix)) return null;
  // Editors and YAML fold long lines.
  const digits = encoded.slice(prefix.length).replaceAll(/\s/g, '');
  const bytes = Buffer.from(digits, 'base64url');
  if (bytes.length < headBytes || bytes.toString('base64url') !== digits) return null;
  return { keyId: bytes.readUInt16BE(), head: bytes.subarray(0, headBytes), body: bytes.subarray(headBytes) };
}
