import { randomBytes } from 'node:crypto';

import { expect, test } from '@jest/globals';

import { randomSecret } from './random-secret.ts';

test.each(['hex', 'base64', 'base64url'] as const)('a secret in %s is the encoding of its random bytes', (format) => {
  for (const count of [12, 13, 14, 32, 1024]) {
    const bytes = randomBytes(count);
    expect(randomSecret(format, count, () => bytes)).toBe(bytes.toString(format));
  }
});

test('an alphanumeric secret has 43 characters for 32 bytes, and prefers no character', () => {
  expect(randomSecret('alphanumeric', 32, randomBytes)).toMatch(/^[A-Za-z0-9]{43}$/);
  let next = 0;
  const secret = randomSecret('alphanumeric', 1024, (count) => Uint8Array.from({ length: count }, () => next++));
  // One round through all 256 bytes gives each of the 62 characters four times.
  const round = secret.slice(0, 62 * 4).split('');
  expect([...Map.groupBy(round, (character) => character).values()].map(({ length }) => length)).toEqual(Array(62).fill(4));
});
