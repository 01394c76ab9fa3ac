import { expect, test } from '@jest/globals';

import { delaySeconds } from './loop-delay.ts';

test.each([
  ['an idle event loop has almost no delay', 50_069_503, 0.00007],
  ['a timer that runs early is no delay', 49_250_303, 0],
  ['a blocked event loop reports only the time after the end of the interval', 250_000_000, 0.2],
  ['a period without samples has no delay', 0, 0],
])('%s', (_rule, betweenSamplesNs, seconds) => {
  expect(delaySeconds(betweenSamplesNs)).toBeCloseTo(seconds, 5);
});
