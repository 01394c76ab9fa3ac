import type { Term } from '@env-cli/raft';
import { expect, test } from '@jest/globals';

import { EntryClock } from './entry-clock.ts';

test.each([3_600_000, -3_600_000])('a jump of the wall clock by %i ms does not change the time between entries', (jumpMs) => {
  let [monotonicMs, wallMs] = [0, 1_700_000_000_000];
  const clock = new EntryClock({ monotonicMs: () => monotonicMs, wallMs: () => wallMs });
  clock.stamp(1 as Term);
  monotonicMs += 30;
  wallMs += jumpMs;
  expect(clock.stamp(1 as Term)).toEqual({ stampMs: wallMs, deltaMs: 30 });
});
