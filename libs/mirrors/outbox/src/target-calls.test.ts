import { expect, test } from '@jest/globals';

import { StopSignal } from './stop-signal.ts';
import { FakeHost } from './testing/fake-host.ts';
import { RateLimiters } from './rate-limiters.ts';
import { TargetError } from './provider.ts';
import { TargetCalls } from './target-calls.ts';

const rate = { callsPerSecond: 8, callsBurst: 4 };
const limits = { ...rate, callMsMax: 1_000, deliveriesMax: 1, perMember: false, meters: { read: rate, write: rate } };
const throttled = () => Promise.reject(new TargetError('throttled', 'slow down'));

test('every call uses the rate limiter of its meter, also within a delivery attempt', async () => {
  const host = new FakeHost();
  const limiters = new RateLimiters(host).forTarget(limits);
  const calls = new TargetCalls(limits, limiters, host, new StopSignal());
  const ratesAfter = async (call: Promise<unknown>) => {
    await expect(call).rejects.toThrow('slow down');
    return Object.fromEntries([...limiters].map(([meter, limiter]) => [meter, limiter.callsPerSecond]));
  };
  expect(await ratesAfter(calls.read(throttled, 'read'))).toEqual({ '': 8, read: 4, write: 8 });
  expect(await ratesAfter(calls.forAttempt('prod', 1).read(throttled, 'read'))).toEqual({ '': 8, read: 2, write: 8 });
  expect(await ratesAfter(calls.forAttempt('prod', 1).write(throttled, 'write'))).toEqual({ '': 8, read: 2, write: 4 });
  expect(await ratesAfter(calls.forAttempt('prod', 1).write(throttled))).toEqual({ '': 4, read: 2, write: 4 });
});

test('the usage contains the calls and failures of the last hour and the free share of the quota, without conflicts', async () => {
  const host = new FakeHost();
  const slow = { ...limits, callsPerSecond: 1, callsBurst: 10, meters: {} };
  const calls = new TargetCalls(slow, new RateLimiters(host).forTarget(slow), host, new StopSignal());
  const fail = (failure: 'unavailable' | 'conflict') => calls.read(() => Promise.reject(new TargetError(failure, failure)));
  for (let i = 0; i < 7; i++) await calls.read(() => Promise.resolve());
  await expect(fail('unavailable')).rejects.toThrow('unavailable');
  await expect(fail('conflict')).rejects.toThrow('conflict');
  expect(calls.usage).toMatchObject({ recentCalls: 9, recentFailures: 1, freeQuotaShare: 1 - 9 / 3_600 });
  await host.advance(62 * 60_000);
  expect(calls.usage).toMatchObject({ calls: 9, recentCalls: 0, recentFailures: 0, freeQuotaShare: 1 });
});
