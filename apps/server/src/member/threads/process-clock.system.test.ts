import { expect, test } from '@jest/globals';

import { offsetBetween } from './process-clock.ts';

test('a pause between the readings of two clocks does not change their offset', () => {
  const pausesMs = [20, 0, 3];
  let nowMs = 0;
  const readAfterPause = (): number => (nowMs += pausesMs.shift() ?? 1);
  expect(offsetBetween(() => nowMs + 1_000, readAfterPause)).toBe(1_000);
});
