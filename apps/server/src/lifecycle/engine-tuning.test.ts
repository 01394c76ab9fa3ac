import { expect, test } from '@jest/globals';

import { averageOf, flagsOfLoad, noLoad } from './engine-tuning.ts';

const gib = 2 ** 30;

test.each([
  // member, seconds, cores, cores of the API thread, writes per second, heap limit, calls until optimization, heap growth in percent
  ['an idle member', 60, 0.02, 0.01, 0, 4 * gib, 600, 0],
  ['a leader with a hundred calls per second', 60, 0.3, 0.2, 4, 4 * gib, 600, 0],
  ['a leader that writes a backup', 60, 1.3, 0.3, 4, 4 * gib, 600, 0],
  ['a leader that loads the SDK of a cloud', 2, 1.2, 1, 4, 4 * gib, 600, 0],
  ['a member that catches up after a restart', 1, 1.5, 0.3, 300, 4 * gib, 600, 0],
  ['a follower with many writes', 10, 0.3, 0.02, 500, 4 * gib, 600, 300],
  ['a member with many reads', 4, 0.9, 0.9, 0, 4 * gib, 600, 300],
  ['a member with one write at a time', 3, 0.6, 0.2, 500, 4 * gib, 600, 300],
  ['a member with many gRPC writes', 2, 1, 0.6, 6_400.4, 4 * gib, 6_400, 300],
  ['a member that has installed a snapshot', 1, 1, 0, 5e9, 4 * gib, 12_000, 0],
  ['a busy member in a small container', 60, 1, 0.6, 25_000, gib, 12_000, 0],
])('%s gets flags of V8 for its load', (_member, seconds, cores, apiCores, writesPerSecond, heapLimitBytes, calls, percent) => {
  const load = { cores, apiCores, writesPerSecond };
  let average = noLoad;
  for (let second = 0; second < seconds; second++) average = averageOf(average, load);
  expect(flagsOfLoad(load, average, { limitBytes: heapLimitBytes, youngBytes: 0 })).toEqual([
    `--invocation-count-for-turbofan=${calls}`,
    `--heap-growing-percent=${percent}`,
    '--semi-space-growth-factor=2',
  ]);
});

test.each([
  ['quiet', 0.2, 1],
  ['busy', 0.9, 2],
])('a large young generation of a %s member has the right growth factor', (_member, apiCores, factor) => {
  const load = { cores: apiCores, apiCores, writesPerSecond: 4 };
  const heap = { limitBytes: 4 * gib, youngBytes: 32 * 2 ** 20 };
  expect(flagsOfLoad(load, load, heap)).toContain(`--semi-space-growth-factor=${factor}`);
});
