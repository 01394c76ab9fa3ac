import { expect, test } from '@jest/globals';

import { DecryptedValueCache } from './decrypted-values.ts';

const nonce = (number: number): Uint8Array => new Uint8Array(12).fill(number);
const place = { namespace: 'default', environment: 'shop/prod', variable: 'A' };
const text = new Uint8Array(1_000);

test('a decrypted value is found by its nonce, and only for its own variable', () => {
  const values = new DecryptedValueCache();
  values.add(nonce(1), place, text);
  expect(values.find(nonce(1), { ...place })).toBe(text);
  expect(values.find(nonce(2), place)).toBeNull();
  expect(values.find(nonce(1), { ...place, variable: 'B' })).toBeNull();
  expect(values.find(nonce(1), { ...place, environment: 'shop/dev' })).toBeNull();
});

test('the oldest values are removed when the cache reaches its limit', () => {
  const values = new DecryptedValueCache(3_000);
  for (const number of [1, 2, 3]) values.add(nonce(number), place, text);
  expect([1, 2, 3].map((number) => values.find(nonce(number), place) !== null)).toEqual([false, true, true]);
});

test('a variable that changes often keeps only its newest values, and displaces no other variable', () => {
  const values = new DecryptedValueCache(20_000);
  const other = { ...place, variable: 'B' };
  values.add(nonce(0), other, text);
  for (let number = 1; number <= 100; number++) values.add(nonce(number), place, text);
  expect([92, 93, 100].map((number) => values.find(nonce(number), place) !== null)).toEqual([false, true, true]);
  expect(values.find(nonce(0), other)).toBe(text);
});

test('values that are read once displace few entries of a full cache, and a value that is read often still gets in', () => {
  const values = new DecryptedValueCache(12_500);
  const places = Array.from({ length: 100 }, (_, number) => ({ ...place, variable: `V${number}` }));
  for (const [number, each] of places.entries()) values.add(nonce(number), each, text);
  expect(places.slice(0, 10).filter((each, number) => values.find(nonce(number), each) !== null)).toHaveLength(7);
  for (let reads = 0; reads < 40; reads++) values.add(nonce(200), place, text);
  expect(values.find(nonce(200), place)).toBe(text);
});
