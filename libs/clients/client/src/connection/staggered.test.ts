import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';

import { staggered } from './staggered.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Attempts that the test completes, and the positions of those that have started. */
function attemptsOf(count: number) {
  const all = Array.from({ length: count }, () => Promise.withResolvers<string | null>());
  const begun: number[] = [];
  const attempts = all.map(({ promise }, at) => () => {
    begun.push(at);
    return promise;
  });
  return { all, begun, attempts };
}

const idle = (): boolean => false;
const busy = (): boolean => true;

describe('staggered attempts', () => {
  test('the next attempt starts after the stagger delay', async () => {
    const { all, begun, attempts } = attemptsOf(3);
    const first = staggered(attempts, 100, () => idle);
    expect(begun).toEqual([0]);
    await jest.advanceTimersByTimeAsync(99);
    expect(begun).toEqual([0]);
    await jest.advanceTimersByTimeAsync(1);
    expect(begun).toEqual([0, 1]);
    all[1]!.resolve('second');
    expect(await first).toBe('second');
    await jest.advanceTimersByTimeAsync(1000);
    expect(begun).toEqual([0, 1]);
  });

  test('a busy thread starts the next attempt after four times the delay', async () => {
    const { begun, attempts } = attemptsOf(2);
    void staggered(attempts, 100, () => busy);
    await jest.advanceTimersByTimeAsync(399);
    expect(begun).toEqual([0]);
    await jest.advanceTimersByTimeAsync(1);
    expect(begun).toEqual([0, 1]);
  });

  test('the next attempt starts at once if the previous one returns null', async () => {
    const { all, begun, attempts } = attemptsOf(3);
    const first = staggered(attempts, 100, () => idle);
    all[0]!.resolve(null);
    await jest.advanceTimersByTimeAsync(0);
    expect(begun).toEqual([0, 1]);
    all[1]!.resolve(null);
    all[2]!.resolve('third');
    expect(await first).toBe('third');
  });

  test('if all attempts return null, the result is null after the last one', async () => {
    const { all, begun, attempts } = attemptsOf(2);
    const first = staggered(attempts, 100, () => idle);
    await jest.advanceTimersByTimeAsync(100);
    all[1]!.resolve(null);
    await jest.advanceTimersByTimeAsync(1000);
    expect(begun).toEqual([0, 1]);
    all[0]!.resolve(null);
    expect(await first).toBeNull();
  });

  test('an error of one attempt ends all attempts', async () => {
    const { all, begun, attempts } = attemptsOf(2);
    const first = staggered(attempts, 100, () => idle);
    all[0]!.reject(new Error('broken'));
    await expect(first).rejects.toThrow('broken');
    await jest.advanceTimersByTimeAsync(1000);
    expect(begun).toEqual([0]);
  });

  test('attempts start in a program whose tests have replaced the global performance', async () => {
    const { all, attempts } = attemptsOf(2);
    const first = staggered(attempts, 100);
    all[1]!.resolve('second');
    await jest.advanceTimersByTimeAsync(400);
    expect(await first).toBe('second');
  });
});
