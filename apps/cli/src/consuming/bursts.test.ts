import { afterEach, expect, jest, test } from '@jest/globals';

import { Bursts } from './bursts.ts';

afterEach(() => void jest.useRealTimers());

test.each([
  [3, 900, [2800]],
  [2, 1500, [1000, 2500]],
  [14, 900, [10_000, 12_700]],
])('%d changes that are %d ms apart end their bursts at %j', async (count, gapMs, expected) => {
  jest.useFakeTimers({ now: 0 });
  const ended = new AbortController();
  const bursts = new Bursts(1000, ended.signal);
  const ends: number[] = [];
  const consumed = (async () => {
    while (await bursts.next()) ends.push(Date.now());
  })();
  for (let at = 0; at < count; at++) setTimeout(() => bursts.add(), at * gapMs);
  await jest.runAllTimersAsync();
  bursts.add();
  ended.abort();
  await consumed;
  expect([ends, jest.getTimerCount()]).toEqual([expected, 0]);
});
