import { createHmac, createSecretKey, randomBytes } from 'node:crypto';

import { keyedHashBytes } from '@env-cli/environments';
import { expect, test } from '@jest/globals';

import { keyedHash } from './keyed-hash.ts';

test('a keyed hash equals that of node:crypto for each length, also after a longer value', () => {
  const [key, bytes] = [createSecretKey(randomBytes(32)), randomBytes(4_100)];
  for (let length = bytes.length; length >= 0; length--) {
    const value = bytes.subarray(0, length);
    const expected = createHmac('sha256', key).update(value).digest().toString('hex', 0, keyedHashBytes);
    expect(Buffer.from(keyedHash(key, value)).toString('hex')).toBe(expected);
  }
});
