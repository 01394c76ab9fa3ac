import { expect, test } from '@jest/globals';

import { parseExpiryMs } from './expiry.ts';

test.each([
  ['never', 0],
  ['2000-03-01', 951_868_800_000],
  ['2024-02-29T00:00:01Z', 1_709_164_801_000],
  ['9999-12-31T23:59:59.999Z', 253_402_300_799_999],
])('the expiry %s is the time %d', (text, ms) => {
  expect(parseExpiryMs(text)).toBe(ms);
});

test.each(['', '90d', '2100-02-29', '2027-13-01', '2027-04-00', '1970-01-01', '2027-03-01T12:00:00'])(
  '%j is no expiry',
  (text) => {
    expect(parseExpiryMs(text)).toBeNull();
  },
);
