import { describe, expect, test } from '@jest/globals';

import { FakeHost } from './testing/fake-host.ts';
import { KeyWriteLimiter } from './key-write-limiter.ts';
import { RateLimiters } from './rate-limiters.ts';

const rate = { writesBurst: 3, intervalMs: 600_000 };

/** Writes a key as often as the limiter allows now. Returns the number of writes. */
function writeAll(limiter: KeyWriteLimiter, key: string): number {
  let writes = 0;
  for (; limiter.waitMs(key) === 0; writes++) limiter.written(key);
  return writes;
}

describe('the write rate of a key', () => {
  test('a key can be written in a burst, and then once per interval', async () => {
    const host = new FakeHost();
    const limiter = new KeyWriteLimiter(rate, host);
    expect(writeAll(limiter, 'a')).toBe(3);
    expect(limiter.waitMs('a')).toBe(600_000);
    await host.advance(599_999);
    expect(limiter.waitMs('a')).toBe(1);
    await host.advance(1);
    expect(writeAll(limiter, 'a')).toBe(1);
    expect(limiter.waitMs('a')).toBe(600_000);
  });

  test('a key regains one write per interval, up to the burst', async () => {
    const host = new FakeHost();
    const limiter = new KeyWriteLimiter(rate, host);
    writeAll(limiter, 'a');
    await host.advance(1_200_000);
    expect(writeAll(limiter, 'a')).toBe(2);
    await host.advance(86_400_000);
    expect(writeAll(limiter, 'a')).toBe(3);
  });

  test('keys have independent write rates', () => {
    const limiter = new KeyWriteLimiter(rate, new FakeHost());
    writeAll(limiter, 'a');
    expect(limiter.waitMs('b')).toBe(0);
  });

  test('writes above the limit increase the delay', () => {
    const limiter = new KeyWriteLimiter(rate, new FakeHost());
    for (let i = 0; i < 5; i++) limiter.written('a');
    expect(limiter.waitMs('a')).toBe(1_800_000);
  });

  test('above the maximum number of keys, the limiter removes the key with the oldest write', () => {
    const limiter = new KeyWriteLimiter({ writesBurst: 1, intervalMs: 600_000 }, new FakeHost());
    for (const key of ['a', 'b']) limiter.written(key);
    for (let i = 2; i < 100_000; i++) limiter.written(`other ${i}`);
    limiter.written('a');
    expect([limiter.waitMs('a') > 0, limiter.waitMs('b') > 0]).toEqual([true, true]);
    limiter.written('one more');
    expect([limiter.waitMs('a') > 0, limiter.waitMs('b') > 0]).toEqual([true, false]);
  });

  test('a mirror keeps its write limiter until its rate changes or it is deleted', () => {
    const limiters = new RateLimiters(new FakeHost());
    const limiter = limiters.forKeys(1, rate);
    expect(limiters.forKeys(1, { ...rate })).toBe(limiter);
    expect(limiters.forKeys(2, rate)).not.toBe(limiter);
    limiters.retainMirrors(new Set([1]));
    expect(limiters.forKeys(1, rate)).toBe(limiter);
    expect(limiters.forKeys(1, { ...rate, intervalMs: 1_000 })).not.toBe(limiter);
    limiters.retainMirrors(new Set());
    expect(limiters.forKeys(1, { ...rate, intervalMs: 1_000 })).not.toBe(limiter);
  });
});
