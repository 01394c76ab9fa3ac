import { createSecretKey, hkdfSync } from 'node:crypto';

import { builtInCipher, type Cipher, keyBytes, openValue, sealValue } from '@env-cli/encryption';
import { linkLimits } from '@env-cli/environments';
import { nonceBytes, readClusterIdentity, type ReadTables } from '@env-cli/keyspace';

import { Refused } from '../../calls/errors/refusal.ts';

const purpose = 'env-cli positions of pages, 1';
const place = { namespace: '', environment: '', variable: '' } as const;

/**
 * Encrypts the name at which a page ends, because the caller may have no right to list it. A caller that could choose a position could
 * also find hidden names by their count.
 */
export function sealPosition(tables: ReadTables, name: string): string {
  const { nonce, bytes } = sealValue(cipherOf(tables), 0, place, Buffer.from(name.padEnd(linkLimits.linkedNameBytesMax)));
  return Buffer.concat([nonce, bytes]).toString('base64');
}

/** Reverses {@link sealPosition}. Throws `Refused`. */
export function openPosition(tables: ReadTables, position: string): string {
  const all = Buffer.from(position, 'base64');
  const [nonce, bytes] = [all.subarray(0, nonceBytes), all.subarray(nonceBytes)];
  const name = openValue(cipherOf(tables), place, { kind: 'sealed', keyId: 0, nonce, bytes, plainLengthBytes: 0 });
  if (name === null) throw new Refused({ code: 'token-malformed', token: 'page token', field: 'page_token' });
  return Buffer.from(name).toString().trimEnd();
}

/** All members derive the same key, with or without a master key. */
function cipherOf(tables: ReadTables): Cipher {
  const identity = readClusterIdentity(tables);
  if (identity === null) throw new Refused({ code: 'not-bootstrapped' });
  return builtInCipher('aes-256-gcm', createSecretKey(Buffer.from(hkdfSync('sha512', identity.hashKey, '', purpose, keyBytes))));
}
