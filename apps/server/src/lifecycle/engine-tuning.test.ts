import { expect, test } from '@jest/globals';

import { flagsOfLoad } from './engine-tuning.ts';

const gib = 2 ** 30;

test.each([
  // member, cores, writes per second, heap limit, calls until optimization, heap growth in percent
  ['an idle member', 0.02, 0, 4 * gib, 600, 0],
  ['a leader with a hundred calls per second', 0.3, 4, 4 * gib, 600, 0],
  ['a follower with many writes', 0.3, 500, 4 * gib, 600, 300],
  ['a member with many reads', 0.9, 0, 4 * gib, 600, 300],
  ['a member with one write at a time', 0.6, 500, 4 * gib, 600, 300],
  ['a member with many gRPC writes', 1, 6_400.4, 4 * gib, 6_400, 300],
  ['a member that has installed a snapshot', 1, 5e9, 4 * gib, 12_000, 300],
  ['a busy member in a small container', 1, 25_000, gib, 12_000, 0],
])('%s gets flags of V8 for its load', (_member, cores, writesPerSecond, heapLimitBytes, calls, growthPercent) => {
  expect(flagsOfLoad({ cores, writesPerSecond }, heapLimitBytes)).toEqual([
    `--invocation-count-for-turbofan=${calls}`,
    `--heap-growing-percent=${growthPercent}`,
  ]);
});
