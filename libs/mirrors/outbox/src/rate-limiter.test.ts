import { describe, expect, test } from '@jest/globals';

import { StopSignal } from './stop-signal.ts';
import { FakeHost } from './testing/fake-host.ts';
import { RateLimiter } from './rate-limiter.ts';
import { RateLimiters } from './rate-limiters.ts';

const limits = { callMsMax: 1_000, callsPerSecond: 8, callsBurst: 4, deliveriesMax: 1, perMember: false };

/** Requests several calls at once. Returns the times in milliseconds at which the limiter starts them. */
async function startTimesOf(limiter: RateLimiter, host: FakeHost, callers: number): Promise<number[]> {
  const moments: number[] = [];
  const stopSignal = new StopSignal();
  const begin = host.nowMs();
  for (let i = 0; i < callers; i++) void limiter.acquire(stopSignal).then(() => moments.push(host.nowMs() - begin));
  await host.until(() => moments.length === callers);
  return moments;
}

describe('the rate of calls to a target', () => {
  test('calls start in a burst, and then at an even rate in the order of their requests', async () => {
    const host = new FakeHost();
    expect(await startTimesOf(new RateLimiter(limits, host), host, 7)).toEqual([0, 0, 0, 0, 125, 250, 375]);
  });

  test('after a pause, a burst is possible again', async () => {
    const host = new FakeHost();
    const limiter = new RateLimiter(limits, host);
    await startTimesOf(limiter, host, 4);
    await host.advance(60_000);
    expect(await startTimesOf(limiter, host, 5)).toEqual([0, 0, 0, 0, 125]);
  });

  test('each throttled call halves the rate down to a 32nd, and the rate recovers later', async () => {
    const host = new FakeHost();
    const limiter = new RateLimiter(limits, host);
    limiter.throttled(0);
    expect(limiter.callsPerSecond).toBe(4);
    for (let i = 0; i < 20; i++) limiter.throttled(0);
    expect(limiter.callsPerSecond).toBe(8 / 32);
    limiter.succeeded();
    expect(limiter.callsPerSecond).toBe(8 / 32);
    await host.advance(5_000);
    limiter.succeeded();
    expect(limiter.callsPerSecond).toBe(8 / 32 + 8 / 64);
    for (let i = 0; i < 100; i++) limiter.succeeded();
    expect(limiter.callsPerSecond).toBe(8);
  });

  test('the target can pause all calls for at most a minute', async () => {
    const host = new FakeHost();
    const limiter = new RateLimiter(limits, host);
    limiter.throttled(7_000);
    expect(await startTimesOf(limiter, host, 1)).toEqual([7_000]);
    limiter.throttled(3_600_000);
    expect(await startTimesOf(limiter, host, 1)).toEqual([60_000]);
  });

  test('mirrors with the same quota share a rate limiter for each meter', () => {
    const limiters = new RateLimiters(new FakeHost());
    const limit = { ...limits, callMsMax: 1, deliveriesMax: 1, perMember: false, meters: { write: limits } };
    const [first, second] = [limiters.forTarget({ ...limit, quota: 'a' }), limiters.forTarget({ ...limit, quota: 'a' })];
    expect(first.get('write')).toBe(second.get('write'));
    expect(first.get('write')).not.toBe(first.get(''));
    expect(limiters.forTarget({ ...limit, quota: 'b' }).get('write')).not.toBe(first.get('write'));
    expect(limiters.forTarget(limit).get('write')).not.toBe(limiters.forTarget(limit).get('write'));
  });

  test('waiting calls are released at the end of a term', async () => {
    const host = new FakeHost();
    const limiter = new RateLimiter({ ...limits, callsPerSecond: 0.001 }, host);
    const stopSignal = new StopSignal();
    const waits = [1, 2, 3, 4, 5, 6].map(() => limiter.acquire(stopSignal));
    stopSignal.stop();
    await Promise.all(waits);
    expect(host.nowMs()).toBe(0);
  });
});
