import { expect, test } from '@jest/globals';
import { hexOf } from '@env-cli/support';

import {
  decodeIdentityLimit,
  decodeIssuer,
  decodeToken,
  encodeIdentityLimit,
  encodeIssuer,
  encodeToken,
  keyOfIdentity,
  keyOfIssuer,
  keyOfToken,
} from './proof.ts';

const origin = { madeBy: 'alice', reason: 'why', madeAtMs: 300 };
const secretHash = new Uint8Array(32).fill(1);
const token = { id: 'a1', service: 'default/api', secretHash, untilMs: 400, ...origin };
const issuer = { name: 'github', settings: '{}', ...origin };
const limit = { principal: 'github:1', blocked: true, issuedAfterMs: 500, ...origin };

/** The bytes on disk. A change needs a new format, which is written only from a new feature level on. */
const head = '0105616c69636503776879ac02';
const rows = [
  ['a token', encodeToken(token), `${head}0b64656661756c742f617069${'01'.repeat(32)}9003`],
  ['an issuer', encodeIssuer(issuer), `${head}027b7d`],
  ['the limit of an identity', encodeIdentityLimit(limit), `${head}01f403`],
] as const;

test.each(rows)('the row of %s has a fixed format', (_what, row, hex) => {
  expect(hexOf(row)).toBe(hex);
});

test('the rows of tokens, issuers and identities can be read back', () => {
  expect(decodeToken(keyOfToken('a1'), encodeToken(token))).toEqual(token);
  expect(decodeIssuer(keyOfIssuer('github'), encodeIssuer(issuer))).toEqual(issuer);
  expect(decodeIdentityLimit(keyOfIdentity('github:1'), encodeIdentityLimit(limit))).toEqual(limit);
  expect(() => decodeToken('t', new Uint8Array([2]))).toThrow('unknown format');
});
