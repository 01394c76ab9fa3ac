import { expect, test } from '@jest/globals';

import { RetentionClock } from './retention-clock.ts';

test('the retention clock ignores a jump ahead, even if an earlier jump is in the state', () => {
  const futureMs = 1_000_000;
  let wallMs = 1000;
  const clock = new RetentionClock({ wallMs: () => wallMs, monotonicMs: () => 0 }, futureMs);
  wallMs = futureMs;
  expect(clock.advance()).toBe(1000);
});
