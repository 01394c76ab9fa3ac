import { expect, test } from '@jest/globals';

import { quotaDecision } from './quota.ts';

const mebibyte = 2 ** 20;

/** All sizes are in MiB. */
function decided(volume: number, { state = 0, quota = 8_192, recorded = null as number | null } = {}): [string, number] {
  const { kind, fittingBytes } = quotaDecision({
    volumeBytes: volume * mebibyte,
    stateBytes: state * mebibyte,
    quotaBytes: quota * mebibyte,
    recordedBytes: recorded === null ? null : recorded * mebibyte,
  });
  return [kind, fittingBytes / mebibyte];
}

test.each([
  [200, 16],
  [1_024, 384],
  [5_120, 2_048],
  [20_480, 8_192],
  [40_960, 16_384],
  [1_048_576, 32_768],
])('a volume of %d MiB gets a quota of %d MiB', (volume, quota) => {
  expect(decided(volume)).toEqual(['follow', quota]);
});

test.each([300, 384, 700])('the quota stays if the state already has %d MiB on a volume of 1 GiB', (state) => {
  expect(decided(1_024, { state })).toEqual(['state-too-large', 384]);
});

test('a full quota rises with the volume, even by a small step', () => {
  expect(decided(1_100, { state: 384, quota: 384, recorded: 384 })).toEqual(['follow', 422]);
});

test.each([
  [12_288, null],
  [100, 384],
  [8_192, 384],
])('a quota of %d MiB that an administrator set stays', (quota, recorded) => {
  expect(decided(1_024, { quota, recorded })[0]).toBe('set-by-administrator');
});

test('a quota that fits the volume follows it again, whatever was recorded', () => {
  expect(decided(1_024, { state: 384, quota: 384, recorded: 100 })).toEqual(['follow', 384]);
});
