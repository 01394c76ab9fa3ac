import { expect, test } from '@jest/globals';

import { isOneValue } from './pasted-text.ts';

test.each([
  ['c2VjcmV0a2V5MTIzNDU2Nzg5MA==', true],
  ['c2VjcmV0a2V5MTIzNDU2Nzg5MDE=\r\n', true],
  ['c2VjcmV0\na2V5MTI=', true],
  ['postgres://db/shop?sslmode=require', true],
  ['-----BEGIN KEY-----\nYWI=\n-----END KEY-----\n', true],
  ['STRIPE_KEY=x', false],
  ['export A = "1"', false],
  ['# comment\nA=1', false],
  ['A=\nB=', false],
  ['{"A": "1"}', false],
  ['a: 1\nb: 2', false],
  ['STRIPE_KEY=', false],
  ['', false],
])('the pasted text %j is one value: %s', (text, isValue) => {
  expect(isOneValue(text)).toBe(isValue);
});

test.each([
  ['Xk9mPq2=vL7', true],
  ['XK9MPQ2=vL7', true],
  ['Server=db;User Id=sa;Password=x', true],
  ['{\n  "type": "service_account"\n}', false],
  ['PORT=80', false],
  ['S3_BUCKET=files', false],
  ['a=1\nb=2', false],
])('a cell takes the pasted text %j as its value: %s', (text, isValue) => {
  expect(isOneValue(text, { isForCell: true })).toBe(isValue);
});
