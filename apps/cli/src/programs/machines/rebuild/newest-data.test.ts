import { expect, test } from '@jest/globals';

import { isNewer } from './newest-data.ts';

test.each([
  ['a later epoch, although its log is shorter', [2, 1, 1], [1, 9, 900]],
  ['a later term, although its log is shorter', [1, 3, 10], [1, 2, 900]],
  ['a longer log of the same term', [1, 2, 11], [1, 2, 10]],
] as const)('a restore prefers the data with %s', (_why, newer, older) => {
  expect([isNewer(newer, older), isNewer(older, newer), isNewer(newer, newer)]).toEqual([true, false, false]);
});
