// The command line loads this file on Node.js 20.0, where an import of `hash` or `crc32` by its name fails.
import * as crypto from 'node:crypto';
import * as zlib from 'node:zlib';

const prefix = 'envcli_';
const digits = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
const idBytes = 8;
/** Digits that 8, 32 and 4 bytes need. */
const idLength = 11;
const secretLength = 43;
const checksumLength = 6;

/** For programs that look for secrets in source code and logs. */
export const serviceTokenPattern = /^envcli_[0-9A-Za-z]{60}$/;

/** The parts of a service token. */
export interface ServiceToken {
  /** Names the token in lists, in the audit and in `token delete`. */
  readonly id: string;
  readonly secret: string;
}

/**
 * Creates a token: `envcli_`, the id, 32 random bytes and a checksum, all with digits and letters only. The cluster stores
 * {@link secretHashOf} and never the token.
 */
export function createServiceToken(): ServiceToken & { readonly text: string } {
  return deriveServiceToken(crypto.randomBytes(32));
}

/** The same seed gives the same token. Logins and the secrets of login links have this form too, so that scanners and masks find them. */
export function deriveServiceToken(seed: Uint8Array): ServiceToken & { readonly text: string } {
  const bytes = crypto.hash('sha512', seed, 'buffer');
  const id = digitsOf(bytes.subarray(0, idBytes), idLength);
  const secret = digitsOf(bytes.subarray(-32), secretLength);
  return { id, secret, text: `${prefix}${id}${secret}${checksumOf(`${id}${secret}`)}` };
}

/** Whether a credential is meant to be a service token. */
export function isServiceToken(text: string): boolean {
  return text.startsWith(prefix);
}

/** Returns the parts of a token. Null if it has a typing error. */
export function parseServiceToken(text: string): ServiceToken | null {
  if (!serviceTokenPattern.test(text)) return null;
  const body = text.slice(prefix.length, -checksumLength);
  if (text.slice(-checksumLength) !== checksumOf(body)) return null;
  return { id: body.slice(0, idLength), secret: body.slice(idLength) };
}

/** SHA-256 is enough, because 32 random bytes cannot be guessed. */
export function secretHashOf({ secret }: ServiceToken): Uint8Array {
  return crypto.hash('sha256', secret, 'buffer');
}

/** Compares in constant time. */
export function isSecretOf(token: ServiceToken, secretHash: Uint8Array): boolean {
  const own = secretHashOf(token);
  return own.length === secretHash.length && crypto.timingSafeEqual(own, secretHash);
}

function checksumOf(text: string): string {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(zlib.crc32(text));
  return digitsOf(bytes, checksumLength);
}

function digitsOf(bytes: Uint8Array, length: number): string {
  let rest = BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
  let text = '';
  for (let at = 0; at < length; at++) {
    text = digits[Number(rest % 62n)]! + text;
    rest /= 62n;
  }
  return text;
}
