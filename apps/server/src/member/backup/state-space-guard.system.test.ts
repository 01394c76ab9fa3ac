import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { spaceMarginBytes } from './disk-space.ts';
import { guardStateSpace } from './state-space-guard.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test('a backup releases the state when its disk becomes almost full, even if the copy makes no progress', async () => {
  let freeBytes = spaceMarginBytes;
  let isPinned = true;
  const copy = Promise.withResolvers<void>();
  const guarded = guardStateSpace({ freeBytes: () => freeBytes, release: () => (isPinned = false) }, () => copy.promise);
  jest.advanceTimersByTime(1000);
  expect(isPinned).toBe(true);
  freeBytes--;
  jest.advanceTimersToNextTimer();
  expect(isPinned).toBe(false);
  copy.reject(new Error('the pin was released'));
  await expect(guarded).rejects.toThrow(`the disk of the state has only ${freeBytes} bytes free`);
});

test('a backup with enough space returns its own result or error, and leaves no timer', async () => {
  const state = { freeBytes: () => spaceMarginBytes, release: () => undefined };
  expect(await guardStateSpace(state, () => Promise.resolve(7))).toBe(7);
  await expect(guardStateSpace(state, () => Promise.reject(new Error('EIO')))).rejects.toThrow('EIO');
  expect(jest.getTimerCount()).toBe(0);
});
