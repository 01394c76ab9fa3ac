import { afterEach, beforeEach, expect, test } from '@jest/globals';

import type { LiveStatus } from './live-status.ts';
import { TargetError } from './provider.ts';
import { Harness, type Process } from './testing/worker-harness.ts';

let harness: Harness;
let leader: Process;

beforeEach(async () => {
  harness = new Harness();
  harness.cluster.define(1);
  leader = await harness.startLeader();
});

afterEach(() => Promise.all([leader.worker.stop(0), harness.host.advance(0)]));

const status = (): LiveStatus | null => leader.worker.status(1, 'prod', harness.cluster.dueOf(1)[0]?.kind ?? null);
const failures = (count: number): Promise<void> => harness.host.until(() => leader.events.length >= count);
const nextCall = (count = harness.cloud.calls.length): Promise<void> =>
  harness.host.until(() => harness.cloud.calls.length > count);
const recover = (): void => void (harness.cloud.before = () => Promise.resolve());
const timedOut = { state: 'TARGET_ERROR', reason: expect.stringContaining('did not respond') };

function hang(calls = /./): void {
  harness.cloud.before = async (call, signal) => {
    if (calls.test(call)) await new Promise((_resolve, reject) => signal.addEventListener('abort', reject));
  };
}

async function failEightTimes(calls?: RegExp): Promise<void> {
  hang(calls);
  harness.cluster.write('prod', { A: '1' });
  await failures(8);
}

test('a running attempt keeps the last error, the count and the time of the attempt in the status', async () => {
  await failEightTimes();
  await nextCall();
  expect(status()).toMatchObject({ status: timedOut, attempts: 8, nextAttemptInMs: 0 });
  recover();
  await harness.settled();
  expect(status()).toBeNull();
});

test('the count of failed attempts continues after a write and after an update of the mirror', async () => {
  await failEightTimes();
  harness.cluster.write('prod', { A: '2' });
  await failures(9);
  expect(status()).toMatchObject({ status: timedOut, attempts: 9 });
  harness.cluster.define(1, { deleteShareMaxPercent: 10 });
  await harness.host.advance(500);
  expect(status()).toMatchObject({ status: timedOut, attempts: 9, nextAttemptInMs: 0 });
});

test('a dead letter has the count of its attempts, and keeps its error while it is tried again', async () => {
  await failEightTimes();
  await harness.settled();
  expect(status()).toMatchObject({ status: timedOut, attempts: 32, nextAttemptInMs: null });
  harness.cluster.retry(1, 'prod');
  await nextCall();
  expect(status()).toMatchObject({ status: timedOut, attempts: 32, nextAttemptInMs: 0 });
});

test.each([
  ['the delay before the next attempt', async () => {}],
  ['a read that hangs', nextCall],
])('a retry ends %s', async (_wait, reach) => {
  await failEightTimes();
  await reach();
  recover();
  expect(leader.worker.retry(1, 'other')).toBe(false);
  expect(leader.worker.retry(1, null)).toBe(true);
  await harness.host.advance(0);
  expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
});

test('a retry lets a write that hangs reach its time limit, and follows it without a delay', async () => {
  await failEightTimes(/^write/);
  await harness.host.until(() => harness.cloud.writes().length === 9);
  recover();
  leader.worker.retry(1, 'prod');
  await harness.host.advance(harness.cloud.limits.callMsMax - 1);
  expect(harness.cloud.writes()).toHaveLength(9);
  await harness.host.advance(1);
  expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
});

test('a retry during the last attempt is not lost', async () => {
  await failEightTimes();
  await failures(31);
  await nextCall();
  recover();
  leader.worker.retry(1, 'prod');
  await harness.host.advance(0);
  expect([harness.cloud.values(), status()]).toEqual([{ 'prod--A': '1' }, null]);
});

test.each([
  ['between two attempts', async () => {}],
  ['during an attempt', nextCall],
])('a write %s ends the delay before the next one', async (_when, reach) => {
  await failEightTimes();
  await reach();
  recover();
  harness.cluster.write('prod', { A: '2' });
  await harness.host.advance(harness.cloud.limits.callMsMax + 100);
  expect(harness.cloud.values()).toEqual({ 'prod--A': '2' });
});

test('a recovered target gets the next attempt within 30 seconds, however many have failed', async () => {
  harness.host.randomValue = 0.99;
  await failEightTimes();
  await failures(11);
  recover();
  await harness.host.advance(30_000);
  expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
});

test('one call in 30 seconds checks the target for the dead letters of an outage, and all follow when it is back', async () => {
  harness.cloud.before = () => Promise.reject(new TargetError('unavailable', 'the target has a fault'));
  for (const environment of ['a', 'b', 'c']) harness.cluster.write(environment, { A: '1' });
  await harness.settled();
  const { length } = harness.cloud.calls;
  await harness.host.advance(60_000);
  expect(harness.cloud.calls).toHaveLength(length + 2);
  recover();
  await harness.host.advance(30_000);
  expect(harness.cluster.heldOf(1).map(({ failed }) => failed)).toEqual([false, false, false]);
});

test('a retry ends a pause that the target has requested', async () => {
  harness.cloud.before = () => Promise.reject(new TargetError('throttled', 'too many calls', 3_600_000));
  harness.cluster.write('prod', { A: '1' });
  await failures(1);
  recover();
  leader.worker.retry(1, null);
  await harness.host.advance(1_000);
  expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
});

test('a write does not end a delay that the target has requested', async () => {
  harness.cloud.before = () => Promise.reject(new TargetError('unavailable', 'come back later', 30_000));
  harness.cluster.write('prod', { A: '1' });
  await failures(1);
  harness.cluster.write('prod', { A: '2' });
  await harness.host.advance(29_000);
  expect(harness.cloud.calls).toHaveLength(1);
});

test('attempts that leave fewer objects to write cause no dead letter', async () => {
  const variables = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [`V${at}`, 'v']));
  harness.cloud.before = async (call) => {
    // Only the first write of each attempt succeeds.
    if (call.startsWith('write') && harness.cloud.calls.at(-2)!.startsWith('write'))
      throw new TargetError('connection-lost', 'the connection was reset');
  };
  harness.cluster.write('prod', variables);
  await harness.settled();
  expect([harness.cloud.secrets.size, leader.events.length]).toEqual([40, 40]);
});

test('a delivery finishes although every second read is lost', async () => {
  let reads = 0;
  harness.cloud.before = async (call) => {
    if (/^(read|list)/.test(call) && ++reads % 2 === 0) throw new TargetError('connection-lost', 'the connection was reset');
  };
  harness.cluster.write('prod', { A: '1', B: '2' });
  await harness.settled();
  expect(harness.cloud.values()).toEqual({ 'prod--A': '1', 'prod--B': '2' });
});
