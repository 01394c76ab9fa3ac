import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { cacheWait } from './cache-wait.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test('the agent waits one second for a cache write that hangs, and then continues', async () => {
  let hasEnded = false;
  void cacheWait(Promise.withResolvers<void>().promise)!.then(() => (hasEnded = true));
  await jest.advanceTimersByTimeAsync(999);
  expect(hasEnded).toBe(false);
  await jest.advanceTimersByTimeAsync(1);
  expect(hasEnded).toBe(true);
});

test('the agent continues as soon as its cache is written, and leaves no timer', async () => {
  await cacheWait(Promise.resolve());
  expect(jest.getTimerCount()).toBe(0);
});
