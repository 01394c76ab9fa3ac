import { expect, test } from '@jest/globals';

import { JumpGuard, settleMs } from './jump-guard.ts';

const hourMs = 3_600_000;

test.each([
  ['a small correction causes no wait', [1_000, 1_000, 0], [true, true, true], []],
  ['the wait ends when a clock returns from the future', [hourMs, 0], [false, true], [hourMs]],
  ['the wait ends when a clock returns from the past', [-hourMs, 0], [false, true], [-hourMs]],
  ['a clock that keeps its new time is trusted', [hourMs, hourMs, hourMs, hourMs], [false, false, true, true], [hourMs]],
])('%s', (_rule, errorsMs, steady, reportedMs) => {
  let [passedMs, errorMs] = [0, 0];
  const jumpsMs: number[] = [];
  const guard = new JumpGuard({ wallMs: () => passedMs + errorMs, monotonicMs: () => passedMs }, (ms) => jumpsMs.push(ms));
  const found = errorsMs.map((nextMs) => {
    [passedMs, errorMs] = [passedMs + settleMs / 2, nextMs];
    return guard.isSteady();
  });
  expect([found, jumpsMs]).toEqual([steady, reportedMs]);
});
