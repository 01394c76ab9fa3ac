import { expect, test } from '@jest/globals';

import { parseDurationMs } from './duration.ts';

test.each([
  ['0s', 0],
  ['0.0d', 0],
  ['250ms', 250],
  ['30s', 30_000],
  ['2m', 120_000],
  ['12h', 43_200_000],
  ['3650d', 315_360_000_000],
  ['500us', 0.5],
  ['1ns', 0.000_001],
  ['007s', 7_000],
  ['999999999999ms', 999_999_999_999],
  // Fractions
  ['1.5s', 1_500],
  ['0.5ms', 0.5],
  ['1.1h', 3_960_000],
  ['1.005s', 1_005],
  // Several parts, in any order
  ['1m30s', 90_000],
  ['30s1m', 90_000],
  ['1s1s', 2_000],
  ['1m1ms', 60_001],
  ['1d1.5h30m', 93_600_000],
])('the duration %s is %d ms', (text, expectedMs) => {
  expect(parseDurationMs(text)).toBe(expectedMs);
});

test.each([
  '',
  '0',
  '10',
  's',
  '1m30',
  '-1s',
  '+1s',
  '.5s',
  '1.s',
  '1,5s',
  '1e3s',
  '1S',
  '1w',
  '1µs',
  '1 s',
  ' 1s',
  '1m 30s',
  '1s\n',
  '1sec',
])('%j is not a duration', (text) => {
  expect(parseDurationMs(text)).toBeNull();
});

test('a very long string does not exhaust the stack', () => {
  expect(parseDurationMs('1s'.repeat(100_000))).toBe(100_000_000);
  expect(parseDurationMs('1'.repeat(1_000_000))).toBeNull();
});
