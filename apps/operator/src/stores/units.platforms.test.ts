import { expect, test } from '@jest/globals';

import { quantityOf } from './units.ts';

test.each([
  [2, 2],
  ['0.5', 0.5],
  ['250m', 0.25],
  ['3k', 3_000],
  ['1G', 1e9],
  ['1.5Gi', 1.5 * 2 ** 30],
  ['12E6', 12e6],
])('the quantity %j is %d', (quantity, value) => {
  expect(quantityOf(quantity)).toBe(value);
});
