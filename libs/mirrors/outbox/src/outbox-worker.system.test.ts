import { BrokenInvariant } from '@env-cli/support';
import { afterEach, describe, expect, test } from '@jest/globals';

import { recordCallTimes } from './testing/fake-cloud.ts';
import { Harness, type Process } from './testing/worker-harness.ts';
import { runPendingTasks } from './testing/fake-host.ts';
import { defaultOutboxLimits } from './outbox-limits.ts';
import { TargetError } from './provider.ts';
import { NotDelivering } from './outbox-worker.ts';

const harnesses: Harness[] = [];

function newHarness(): Harness {
  const harness = new Harness();
  harnesses.push(harness);
  return harness;
}

afterEach(async () => {
  for (const { workers, host } of harnesses.splice(0))
    await Promise.all([...workers.map((worker) => worker.stop(0)), host.advance(0)]);
});

function variables(count: number, value = 'v'): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`V${String(i).padStart(2, '0')}`, `${value}${i}`]));
}

describe('delivery of the committed state', () => {
  test('the target follows new, changed and removed variables and environments', async () => {
    const harness = newHarness();
    harness.cluster.define(1, { deleteShareMaxPercent: 100 });
    harness.cluster.write('prod', { A: '1', B: '2' });
    const { events } = await harness.startLeader();
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1', 'prod--B': '2' });
    harness.cluster.write('prod', { A: '3' });
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '3' });
    harness.cluster.remove('prod');
    await harness.settled();
    expect(harness.cloud.values()).toEqual({});
    expect(harness.cluster.heldOf(1)).toEqual([]);
    expect(events.map(({ outcome, steps }) => [outcome, steps])).toEqual([
      ['delivered', 2],
      ['delivered', 2],
      ['withdrawn', 1],
    ]);
  });

  test('an unchanged revision causes no write call', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', variables(3));
    await harness.startLeader();
    await harness.settled();
    const before = harness.cloud.writes().length;
    harness.cluster.write('prod', variables(3));
    await harness.settled();
    expect(harness.cloud.writes().length).toBe(before);
    expect(harness.cluster.heldOf(1)).toMatchObject([{ environment: 'prod', revision: 2 }]);
  });

  test('a burst of writes causes one more delivery after the current one', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    const { events } = await harness.startLeader();
    const gate = Promise.withResolvers<void>();
    harness.cloud.before = () => gate.promise;
    harness.cluster.write('prod', { A: 'first' });
    await harness.host.advance(100);
    for (let i = 0; i < 50; i++) harness.cluster.write('prod', { A: `later ${i}` });
    await harness.host.advance(100);
    gate.resolve();
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': 'later 49' });
    expect(events.map(({ revision }) => revision)).toEqual([1, 51]);
  });

  test('a row that is read again during its report causes no second read of the target', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    const { events } = await harness.startLeader();
    const applied = Promise.withResolvers<void>();
    harness.cluster.beforeReports = () => applied.promise;
    harness.cluster.write('prod', { A: '' });
    await harness.host.advance(200);
    harness.cluster.write('dev', { A: '1' });
    await harness.host.advance(200);
    applied.resolve();
    await harness.settled();
    await harness.host.advance(1_000);
    expect(events.map(({ environment, outcome }) => [environment, outcome])).toEqual([
      ['prod', 'failed'],
      ['dev', 'delivered'],
    ]);
    expect(harness.cloud.calls.filter((call) => call === 'read prod--A')).toHaveLength(1);
  });

  test('a paused mirror delivers nothing, and continues when it is resumed', async () => {
    const harness = newHarness();
    harness.cluster.define(1, { paused: true });
    harness.cluster.write('prod', { A: '1' });
    await harness.startLeader();
    await harness.host.advance(60_000);
    expect(harness.cloud.calls).toEqual([]);
    harness.cluster.define(1, { paused: false });
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
  });

  test('a member that does not lead makes no call, and refuses a dry run', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1' });
    const { worker } = harness.start();
    await harness.host.advance(60_000);
    expect(harness.cloud.calls).toEqual([]);
    await expect(worker.plan(1, ['prod'])).rejects.toBeInstanceOf(NotDelivering);
  });
});

describe('keys of other owners', () => {
  test('a foreign secret survives every operation', async () => {
    const harness = newHarness();
    harness.cloud.changeExternally('prod--A', 'foreign');
    harness.cloud.changeExternally('prod--Z', 'bystander');
    harness.cluster.define(1, { deleteShareMaxPercent: 100 });
    harness.cluster.write('prod', { A: 'ours', B: '2' });
    const { worker, events } = await harness.startLeader();
    await harness.settled();
    harness.cluster.write('prod', { A: 'ours again' });
    await harness.settled();
    harness.cluster.remove('prod');
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': 'foreign', 'prod--Z': 'bystander' });
    expect(events[0]).toMatchObject({
      outcome: 'failed',
      status: { state: 'BLOCKED_BY_POLICY', variables: [{ variable: 'A' }] },
    });
    expect(worker.status(1, 'prod', null)).toBeNull();
  });

  test('an equal secret without an owner gets a stamp and no new value', async () => {
    const harness = newHarness();
    harness.cloud.changeExternally('prod--A', 'same');
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: 'same' });
    await harness.startLeader();
    await harness.settled();
    expect(harness.cloud.writes()).toEqual(['tag prod--A']);
  });

  test('a source error causes no deletion and no write', async () => {
    const harness = newHarness();
    harness.cluster.define(1, { deleteShareMaxPercent: 100 });
    harness.cluster.write('prod', { A: '1', B: '2' });
    const { events } = await harness.startLeader();
    await harness.settled();
    const before = [...harness.cloud.calls];
    harness.cluster.unreadable.set('prod', { problem: 'no key opens it', refusals: [{ variable: 'B', reason: 'sealed' }] });
    harness.cluster.write('prod', {});
    await harness.settled();
    expect(harness.cloud.calls).toEqual(before);
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1', 'prod--B': '2' });
    expect(events.at(-1)).toMatchObject({ outcome: 'failed', attempts: 32, status: { state: 'SOURCE_ERROR' } });
    harness.cluster.unreadable.clear();
    harness.cluster.write('prod', { A: '1' });
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
  });

  test('if the replicated state cannot be read, deliveries are only delayed', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1' });
    harness.cluster.failure = new Error('no leader');
    const { worker, errors } = harness.start();
    worker.leadership({ term: 1 });
    await harness.host.advance(10_000);
    expect(errors.length).toBeGreaterThan(3);
    harness.cluster.failure = null;
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
  });
});

describe('names and values that the target does not accept', () => {
  test('an empty value is reported, its key is kept, and other keys are written', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1', B: '2' });
    const { worker } = await harness.startLeader();
    await harness.settled();
    harness.cluster.write('prod', { A: '', B: '3' });
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1', 'prod--B': '3' });
    expect(worker.status(1, 'prod', null)?.status.variables).toEqual([
      { variable: 'A', state: 'BLOCKED_BY_POLICY', reason: 'the store does not accept an empty value' },
    ]);
  });

  test('two variables with the same name at the target are refused, and all others are written', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { 'A-B': '1', A_B: '2', C: '3' });
    const { worker } = await harness.startLeader();
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--C': '3' });
    expect(worker.status(1, 'prod', null)?.status.variables.map(({ variable }) => variable)).toEqual(['A-B', 'A_B']);
  });

  test('of two environments with the same name at the target, the second is refused', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('a', { 'b--C': '1' });
    await harness.startLeader();
    await harness.settled();
    harness.cluster.write('a--b', { C: '2' });
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'a--b--C': '1' });
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: false }, { environment: 'a--b', failed: true }]);
  });
});

describe('failures of the target', () => {
  test('the status lists every key after a partial failure, and only a scan tries refused keys again', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', variables(4));
    harness.cloud.before = async (call) => {
      if (call === 'write prod--V01') throw new TargetError('refused', 'access denied');
      if (call === 'write prod--V02') throw new TargetError('unavailable', 'try later');
    };
    const { worker, events } = await harness.startLeader();
    await harness.host.until(() => events.length > 0);
    const live = worker.status(1, 'prod', 'deliver');
    expect(live).toMatchObject({ attempts: 1, status: { state: 'TARGET_ERROR', others: { state: 'SYNCED' } } });
    expect(live?.nextAttemptInMs).toBeLessThanOrEqual(250);
    expect(live?.status.variables).toEqual([
      { variable: 'V01', state: 'TARGET_ERROR', reason: 'access denied' },
      { variable: 'V02', state: 'TARGET_ERROR', reason: 'try later' },
    ]);
    await harness.settled();
    // The second attempt has less to write than the first, so the 32 attempts count from the third.
    expect(events).toHaveLength(34);
    expect(harness.cluster.heldOf(1)).toEqual([{ environment: 'prod', revision: 1, failed: true }]);
    harness.cloud.before = () => Promise.resolve();
    await harness.host.until(() => harness.cluster.heldOf(1).every(({ failed }) => !failed));
    expect(Object.keys(harness.cloud.values())).toHaveLength(4);
  });

  test('throttling reduces the rate, and the requested delay is observed', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1' });
    let throttled = 0;
    harness.cloud.before = async (call) => {
      if (call.startsWith('write') && throttled++ < 1) throw new TargetError('throttled', 'slow down', 30_000);
    };
    const moments = recordCallTimes(harness.cloud, harness.host);
    const { events } = await harness.startLeader();
    await harness.settled();
    expect(events.map(({ outcome }) => outcome)).toEqual(['retry', 'delivered']);
    const [first = 0, second = 0] = moments.filter((_moment, i) => harness.cloud.calls[i]?.startsWith('write'));
    expect(second - first).toBeGreaterThanOrEqual(30_000);
  });

  test('a call fails at its time limit, and keeps its slot until it ends', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1' });
    const deaf = Promise.withResolvers<void>();
    let writes = 0;
    harness.cloud.before = (call, signal) => {
      if (!call.startsWith('write')) return Promise.resolve();
      if (writes++ === 0) return deaf.promise;
      return new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('socket hang up'))));
    };
    const { worker, events } = await harness.startLeader();
    await harness.host.advance(900);
    expect(worker.status(1, 'prod', 'deliver')).toBeNull();
    await harness.host.advance(9_100);
    expect([events.length, worker.gauges().deliveriesInFlight]).toEqual([0, 1]);
    // The status reports the hanging call with its target and its duration.
    expect(worker.gauges().callsHanging).toBe(1);
    expect(worker.status(1, 'prod', 'deliver')).toMatchObject({
      status: {
        state: 'TARGET_ERROR',
        reason: expect.stringMatching(
          /^a write call to \S+ hangs\. Its time limit is 1000 ms, and it started \d+ s ago\. .*Check whether/,
        ),
      },
      attempts: 1,
      nextAttemptInMs: 0,
      hangsForMs: expect.any(Number),
    });
    deaf.reject(new Error('socket hang up'));
    await harness.host.advance(2_000);
    expect(worker.gauges().callsHanging).toBe(0);
    const reasons = events.map(({ status }) => status.others.reason);
    expect(new Set(reasons)).toEqual(new Set(['prod--A: the target did not respond within 1000 ms']));
  });

  test('an error of a provider is reported without its message, which could contain a value', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: 's3cret' });
    harness.cloud.before = async (call) => {
      if (call.startsWith('write')) throw new RangeError('cannot send s3cret');
    };
    const { events } = await harness.startLeader();
    await harness.settled();
    expect(events[0]).toMatchObject({ outcome: 'failed', status: { state: 'INTERNAL_ERROR' } });
    expect(JSON.stringify([events, harness.cluster.reports])).not.toContain('s3cret');
  });

  test.each([
    ['a stop', ({ worker }: Process) => void worker.drain()],
    ['another leader', ({ worker }: Process) => worker.leadership(null)],
  ])('deliveries that %s interrupts are not reported as errors', async (_by, end) => {
    const harness = newHarness();
    harness.cluster.define(1);
    for (const name of ['a', 'b', 'c']) harness.cluster.write(name, variables(3));
    const process = harness.start();
    const writing = Promise.withResolvers<void>();
    const written = Promise.withResolvers<void>();
    harness.cloud.before = async (call) => {
      if (!call.startsWith('write')) return;
      writing.resolve();
      await written.promise;
    };
    process.worker.leadership({ term: harness.cluster.term });
    await harness.host.advance(1_100);
    await writing.promise;
    end(process);
    // From now on, the cluster accepts no reports and no reads of this process.
    process.cut();
    written.resolve();
    await harness.host.advance(5_000);
    expect(process.errors).toEqual([]);
  });

  test('a report that was not applied is sent again without another write', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', variables(3));
    harness.cloud.before = async (call) => {
      if (call.startsWith('write')) harness.cluster.failure = new Error('no quorum');
    };
    const { errors } = await harness.startLeader();
    await harness.host.advance(5_000);
    expect(errors).toContain('reporting deliveries');
    harness.cluster.failure = null;
    await harness.settled();
    expect(harness.cloud.writes()).toHaveLength(3);
  });
});

describe('a rate of 3 calls per second', () => {
  test('44 keys are written once each at the rate limit, although the leader fails', async () => {
    const harness = newHarness();
    harness.cloud.limits = { ...harness.cloud.limits, callsPerSecond: 3, callsBurst: 3 };
    harness.cluster.define(1);
    harness.cluster.write('prod', variables(44));
    const moments = recordCallTimes(harness.cloud, harness.host);
    const first = await harness.startLeader();
    await harness.host.until(() => harness.cloud.writes().length === 20);
    first.worker.leadership(null);
    const killedAt = harness.cloud.calls.length;
    harness.cluster.term = 2;
    const second = await harness.startLeader();
    await harness.settled();
    expect(Object.keys(harness.cloud.values())).toHaveLength(44);
    expect(harness.cloud.writes()).toHaveLength(44);
    expect(second.events.map(({ outcome, steps }) => [outcome, steps])).toEqual([['delivered', 24]]);
    for (const [begin, end] of [
      [0, killedAt],
      [killedAt, moments.length],
    ] as const) {
      const run = moments.slice(begin, end);
      // Each period of one second has at most a burst of three writes and the three writes that the rate allows.
      const inSecondsFrom = run.map((from) => run.filter((moment) => moment >= from && moment < from + 1_000).length);
      expect(Math.max(...inSecondsFrom)).toBeLessThanOrEqual(6);
    }
  });
});

describe('changes of the leader', () => {
  test('a new leader waits for the longest call before its first call', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1' });
    const { worker } = harness.start();
    worker.leadership({ term: 1 });
    await harness.host.advance(999);
    expect(harness.cloud.calls).toEqual([]);
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
  });

  test('a mirror that is created during a term does not wait', async () => {
    const harness = newHarness();
    harness.cluster.write('prod', { A: '1' });
    await harness.startLeader();
    harness.cluster.define(1);
    await harness.host.advance(500);
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
  });

  test('if the previous leader writes an old value late, the mirror replaces it (bug 51)', async () => {
    const harness = newHarness();
    harness.cluster.define(1, { onDrift: 'report' });
    harness.cluster.write('prod', { A: 'old' });
    const old = await harness.startLeader();
    const late = Promise.withResolvers<void>();
    harness.cloud.before = (call) => (call.startsWith('write') ? late.promise : Promise.resolve());
    harness.cluster.write('prod', { A: 'older' });
    await harness.host.advance(100);
    // The old leader is paused during a call and does not know that it was deposed.
    old.cut();
    harness.cloud.before = () => Promise.resolve();
    harness.cluster.term = 2;
    await harness.startLeader();
    harness.cluster.write('prod', { A: 'newest' });
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': 'newest' });
    late.resolve();
    await runPendingTasks();
    expect(harness.cloud.values()).toEqual({ 'prod--A': 'older' });
    await harness.host.advance(3_000);
    expect(harness.cloud.values()).toEqual({ 'prod--A': 'newest' });
    expect(old.events.filter(({ outcome }) => outcome === 'failed')).toEqual([]);
  });

  test('a new leader compares the last reports of the previous leader', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: 'new' });
    const old = await harness.startLeader();
    await harness.settled();
    old.worker.leadership(null);
    harness.cluster.term = 2;
    await harness.startLeader();
    harness.cloud.restamp('prod--A', 'prod--A', { revision: 0 }, 'late');
    await harness.host.advance(3_000);
    expect(harness.cloud.values()).toEqual({ 'prod--A': 'new' });
  });

  test('no call starts after the end of a term', async () => {
    const harness = newHarness();
    harness.cloud.limits = { ...harness.cloud.limits, callsPerSecond: 10, callsBurst: 1 };
    harness.cluster.define(1);
    harness.cluster.write('prod', variables(20));
    const { worker } = await harness.startLeader();
    await harness.host.until(() => harness.cloud.writes().length === 5);
    worker.leadership(null);
    await harness.host.advance(60_000);
    expect(harness.cloud.writes()).toHaveLength(5);
  });

  test('a stamp of a later epoch stops the mirror with an alarm and without a write', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1' });
    const restored = harness.start({}, 2);
    restored.worker.leadership({ term: 1 });
    await harness.host.advance(1_100);
    await harness.settled();
    restored.worker.leadership(null);
    harness.cluster.write('prod', { A: '2' });
    const { worker, alarms } = await harness.startLeader();
    await harness.host.advance(60_000);
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
    expect(alarms).toEqual([expect.stringContaining('epoch 2')]);
    expect(worker.status(1, 'prod', 'deliver')?.status.state).toBe('BLOCKED_BY_POLICY');
  });
});

describe('the delete brake', () => {
  test('a selector that loses most environments deletes nothing without permission', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    for (let i = 0; i < 10; i++) harness.cluster.write(i < 8 ? `old${i}` : `new${i}`, { A: 'x' });
    const { worker, alarms } = await harness.startLeader();
    await harness.settled();
    harness.cluster.define(1, { prefix: 'new' });
    await harness.host.advance(7_200_000);
    expect(harness.cloud.secrets.size).toBe(10);
    expect(alarms[0]).toContain('8 of 10 keys');
    expect(worker.status(1, 'old0', 'withdraw')?.status).toMatchObject({ state: 'BLOCKED_BY_POLICY' });
    harness.cluster.define(1, { prefix: 'new', deleteShareMaxPercent: 100 });
    await harness.settled();
    expect(Object.keys(harness.cloud.values())).toEqual(['new8--A', 'new9--A']);
  });

  test('successive deletions within an hour are added up', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    for (let i = 0; i < 10; i++) harness.cluster.write(`e${i}`, { A: 'x' });
    await harness.startLeader();
    await harness.settled();
    for (let i = 0; i < 6; i++) {
      harness.cluster.remove(`e${i}`);
      await harness.host.advance(10_000);
    }
    expect(harness.cloud.secrets.size).toBe(5);
    await harness.host.advance(3_700_000);
    expect(harness.cloud.secrets.size).toBe(4);
  });

  test('the delete brake does not apply to the deletion of a mirror', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    for (let i = 0; i < 10; i++) harness.cluster.write(`e${i}`, { A: 'x' });
    await harness.startLeader();
    await harness.settled();
    harness.cluster.undefine(1);
    await harness.settled();
    expect(harness.cloud.values()).toEqual({});
    expect(harness.cluster.heldOf(1)).toEqual([]);
  });

  test('a name that the mirror has deleted belongs to others, also while another key has reported drift', async () => {
    const harness = newHarness();
    const { cluster, cloud } = harness;
    cluster.define(1, { onDrift: 'report', deleteShareMaxPercent: 100 });
    cluster.write('prod', { A: '1', B: '1' });
    await harness.startLeader();
    await harness.settled();
    cloud.changeExternally('prod--A', 'drift');
    cluster.write('prod', { A: '1' });
    await harness.settled();
    cloud.changeExternally('prod--B', 'theirs');
    cluster.define(1, { deleteShareMaxPercent: 100 });
    await harness.settled();
    expect(cloud.values()).toEqual({ 'prod--A': '1', 'prod--B': 'theirs' });
  });

  test('the delete brake lists the whole target only before it would stop a deletion', async () => {
    const harness = newHarness();
    let lists = 0;
    harness.open = (...args) => Object.assign(harness.cloud.open(...args), { countOwned: () => Promise.resolve(++lists) });
    harness.cluster.define(1);
    for (const name of ['prod', 'test']) harness.cluster.write(name, variables(10));
    await harness.startLeader();
    await harness.settled();
    harness.cluster.write('prod', variables(2));
    await harness.settled();
    expect([lists, harness.cloud.secrets.size]).toEqual([0, 12]);
    harness.cluster.write('test', variables(2));
    await harness.settled();
    expect([lists, harness.cloud.secrets.size]).toEqual([1, 12]);
  });

  test('the deletion of most variables of an environment is stopped, and its writes continue', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', variables(10));
    await harness.startLeader();
    await harness.settled();
    harness.cluster.write('prod', { V00: 'changed' });
    await harness.settled();
    expect(harness.cloud.values()).toMatchObject({ 'prod--V00': 'changed', 'prod--V09': 'v9' });
    expect(harness.cluster.heldOf(1)).toMatchObject([{ failed: true }]);
  });
});

describe('changes by other programs', () => {
  test('the drift policy overwrite replaces a change', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1', B: '2' });
    await harness.startLeader();
    await harness.settled();
    harness.cloud.changeExternally('prod--A', 'meddled');
    harness.cloud.secrets.delete('prod--B');
    await harness.host.advance(800_000);
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1', 'prod--B': '2' });
  });

  test('the drift policy report keeps a change and reports it once', async () => {
    const harness = newHarness();
    harness.cluster.define(1, { onDrift: 'report' });
    harness.cluster.write('prod', { A: '1' });
    const { events } = await harness.startLeader();
    await harness.settled();
    harness.cloud.changeExternally('prod--A', 'meddled');
    await harness.host.advance(3_000_000);
    expect(harness.cloud.values()).toEqual({ 'prod--A': 'meddled' });
    expect(harness.cluster.reports.filter(({ kind }) => kind === 'failed')).toHaveLength(1);
    expect(events.at(-1)).toMatchObject({ outcome: 'failed', status: { state: 'UNSYNCED' } });
    harness.cloud.changeExternally('prod--A', '1');
    await harness.host.until(() => harness.cluster.heldOf(1).every(({ failed }) => !failed));
  });

  test('the withdrawal policy leave keeps an environment, and the mirror still owns it when it returns', async () => {
    const harness = newHarness();
    harness.cluster.define(1, { onLeave: 'leave' });
    harness.cluster.write('prod', { A: '1' });
    await harness.startLeader();
    await harness.settled();
    harness.cluster.remove('prod');
    await harness.settled();
    await harness.host.advance(2_000_000);
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
    harness.cluster.write('prod', { A: '2' });
    await harness.settled();
    expect(harness.cloud.values()).toEqual({ 'prod--A': '2' });
  });

  test("a scan withdraws keys with the mirror's stamp that the cluster does not know", async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('prod', { A: '1' });
    await harness.startLeader();
    await harness.settled();
    harness.cloud.restamp('prod--A', 'lost--A', { environment: 'lost' }, '1');
    await harness.host.advance(800_000);
    expect(harness.cloud.values()).toEqual({ 'prod--A': '1' });
  });
});

describe('dry runs', () => {
  test('a dry run shows the changes without values, and writes nothing', async () => {
    const harness = newHarness();
    harness.cloud.changeExternally('prod--B', 'foreign');
    harness.cluster.define(1, { deleteShareMaxPercent: 0 });
    harness.cluster.write('prod', { A: 's3cret-1', C: 's3cret-2' });
    const { worker } = await harness.startLeader();
    await harness.settled();
    const before = harness.cloud.writes().length;
    harness.cluster.define(1, { paused: true, deleteShareMaxPercent: 0 });
    await harness.host.advance(1_000);
    harness.cluster.write('prod', { A: 's3cret-1', B: 's3cret-3', D: 's3cret-4', E: '' });
    const plan = await worker.plan(1, ['prod', 'nothing']);
    expect(plan).toEqual([
      {
        environment: 'prod',
        refusedBecause: null,
        items: [
          { key: 'prod--A', action: 'unchanged', step: null, valueBytes: 8, note: '' },
          { key: 'prod--B', action: 'foreign', step: null, valueBytes: 8, note: expect.stringContaining('has no owner') },
          { key: 'prod--C', action: 'orphan', step: null, valueBytes: 0, note: expect.stringContaining('all other keys') },
          { key: 'prod--D', action: 'create', step: 'write', valueBytes: 8, note: '' },
          {
            key: 'prod--E',
            action: 'create',
            step: null,
            valueBytes: 0,
            note: expect.stringContaining('not accept an empty value'),
          },
        ],
      },
      { environment: 'nothing', refusedBecause: null, items: [] },
    ]);
    expect(harness.cloud.writes()).toHaveLength(before);
    expect(JSON.stringify(plan)).not.toContain('s3cret');
  });
});

describe('limits of the worker', () => {
  test('10,000 deliveries can wait for a slow target within the memory limit', async () => {
    const harness = newHarness();
    harness.cloud.limits = { ...harness.cloud.limits, deliveriesMax: 5_000, callsPerSecond: 1e6, callsBurst: 1e6 };
    harness.cluster.define(1, { prefix: 'a' });
    harness.cluster.define(2, { prefix: 'b', name: 'other' });
    for (let i = 0; i < 5_200; i++) {
      harness.cluster.write(`a${i}`, { A: 'x'.repeat(100) });
      harness.cluster.write(`b${i}`, { A: 'x'.repeat(100) });
    }
    const gate = Promise.withResolvers<void>();
    harness.cloud.before = () => gate.promise;
    const { worker } = await harness.startLeader({ pageRows: 2_000 });
    await harness.host.advance(2_000);
    expect(worker.gauges()).toEqual({
      deliveriesInFlight: 10_000,
      deliveriesWaiting: 0,
      valueBytes: 1_000_000,
      callsHanging: 10_000,
      givesWay: false,
    });
    gate.resolve();
    await harness.settled(1);
    await harness.settled(2);
    expect(harness.cloud.secrets.size).toBe(10_400);
    expect(worker.gauges()).toEqual({
      deliveriesInFlight: 0,
      deliveriesWaiting: 0,
      valueBytes: 0,
      callsHanging: 0,
      givesWay: false,
    });
  });

  test('the deliveries of a burst share reads of the state and proposals', async () => {
    const harness = newHarness();
    harness.cloud.limits = { ...harness.cloud.limits, deliveriesMax: 1_000, callsPerSecond: 1e6, callsBurst: 1e6 };
    harness.cloud.before = () => new Promise((resolve) => void harness.host.after(50, resolve));
    for (let i = 0; i < 2_000; i++) harness.cluster.write(`e${i}`, { A: 'x' });
    harness.cluster.define(1);
    await harness.startLeader();
    await harness.settled();
    expect(harness.cloud.calls).toHaveLength(3 * 2_000);
    expect(harness.cluster.count.snapshots).toBeLessThanOrEqual(2_000 / 25);
    expect(harness.cluster.count.proposals).toBeLessThanOrEqual(2_000 / 50);
    expect(harness.cluster.count.due).toBeLessThanOrEqual(20);
  });

  test('no delivery starts while the values in memory exceed their limit', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    for (let i = 0; i < 50; i++) harness.cluster.write(`e${i}`, { A: 'x'.repeat(1_000) });
    harness.cloud.before = () => new Promise(() => {});
    const { worker } = await harness.startLeader({ valueBytesMax: 5_000, startsMax: 2 });
    await harness.host.advance(1_000);
    expect(worker.gauges().valueBytes).toBeGreaterThanOrEqual(5_000);
    expect(worker.gauges().valueBytes).toBeLessThanOrEqual(5_000 + 2 * 1_000);
  });

  test('no delivery starts while too many environments wait for another attempt', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    for (let i = 0; i < 100; i++) harness.cluster.write(`e${i}`, { A: 'x' });
    harness.cloud.limits = { ...harness.cloud.limits, deliveriesMax: 1 };
    harness.cloud.before = () => Promise.reject(new TargetError('connection-lost', 'no route'));
    const { worker } = await harness.startLeader({
      waitingMax: 10,
      retry: { ...defaultOutboxLimits.retry, waitBaseMs: 300_000 },
    });
    await harness.host.advance(60_000);
    expect(worker.gauges().deliveriesWaiting).toBe(10);
  });

  test('a slow target does not delay another mirror', async () => {
    const harness = newHarness();
    harness.cluster.define(1, { prefix: 'slow' });
    harness.cluster.define(2, { prefix: 'fast', name: 'other' });
    for (let i = 0; i < 200; i++) harness.cluster.write(`slow${i}`, { A: 'x' });
    harness.cluster.write('fast', { A: 'x' });
    harness.cloud.before = (call) => (call.includes('slow') ? new Promise(() => {}) : Promise.resolve());
    await harness.startLeader();
    await harness.settled(2);
    expect(harness.cloud.values()).toEqual({ 'fast--A': 'x' });
  });
});

/** Starts a leader with 5,000 pending environments while clients write. */
async function startBurst(harness: Harness): Promise<Process> {
  harness.cloud.limits = { ...harness.cloud.limits, deliveriesMax: 1_000, callsPerSecond: 1e6, callsBurst: 1e6 };
  harness.cloud.before = () => new Promise((resolve) => void harness.host.after(50, resolve));
  for (let i = 0; i < 5_000; i++) harness.cluster.write(`e${i}`, { A: 'x' });
  harness.cluster.define(1);
  harness.host.isWriting = true;
  const started = await harness.startLeader({ cpuShareGivingWay: 0.1 });
  await harness.host.advance(1_000);
  return started;
}

describe('the writes of clients have priority', () => {
  test('while writes wait, deliveries continue at a low rate, and at the full rate after them', async () => {
    const harness = newHarness();
    const { worker, events } = await startBurst(harness);
    expect(worker.gauges().givesWay).toBe(true);
    expect(worker.status(1, 'e1', 'deliver')?.status).toMatchObject({
      state: 'PENDING',
      reason: expect.stringContaining('give way'),
    });
    const before = events.length;
    await harness.host.advance(10_000);
    // A tenth of the processor time, at 1.5 ms for each delivery. A scan after the change of the leader uses a part of it.
    const slow = events.length - before;
    expect(slow).toBeGreaterThan(300);
    expect(slow).toBeLessThan(700);
    harness.host.isWriting = false;
    await harness.host.advance(1_000);
    expect(worker.gauges().givesWay).toBe(false);
    expect(events.length - before - slow).toBeGreaterThan(2_000);
  });

  test('a delivery that a client waits for does not wait for the others', async () => {
    const harness = newHarness();
    const { worker } = await startBurst(harness);
    harness.cluster.write('zone', { A: 'new' });
    worker.expedite(1, 'zone');
    await harness.host.advance(1_000);
    expect(harness.cloud.values()['zone--A']).toBe('new');
    expect(harness.cluster.dueOf(1).length).toBeGreaterThan(3_000);
  });

  test('writes on a member with free time do not slow deliveries down', async () => {
    const harness = newHarness();
    const { worker, events } = await startBurst(harness);
    harness.host.busy = false;
    await harness.host.advance(1_000);
    expect(worker.gauges().givesWay).toBe(false);
    expect(events.length).toBeGreaterThan(2_000);
  });

  test('occasional writes do not slow deliveries down', async () => {
    const harness = newHarness();
    const { worker, events } = await startBurst(harness);
    const before = events.length;
    for (let i = 0; i < 20; i++) {
      harness.host.isWriting = i % 4 === 0;
      await harness.host.advance(50);
    }
    expect(worker.gauges().givesWay).toBe(false);
    expect(events.length - before).toBeGreaterThan(2_000);
  });
});

describe('stops and faults of the worker', () => {
  test('a broken invariant rejects the run, so that the member stops', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('a', { A: '1' });
    harness.cloud.before = () => Promise.reject(new BrokenInvariant('the sky is above'));
    const { worker } = await harness.startLeader();
    await expect(worker.run()).rejects.toThrow('the sky is above');
  });

  test('a mirror with invalid options is reported and does not delay the others', async () => {
    const harness = newHarness();
    const { open } = harness.cloud;
    harness.open = (definition, context) => {
      if (definition.name === 'bad') throw new TargetError('refused', 'there is no such account');
      return open(definition, context);
    };
    harness.cluster.define(1, { name: 'bad', prefix: 'a' });
    harness.cluster.define(2, { name: 'good', prefix: 'b' });
    harness.cluster.write('a', { A: '1' });
    harness.cluster.write('b', { A: '1' });
    const { worker, alarms } = await harness.startLeader();
    await harness.settled(2);
    expect(harness.cloud.values()).toEqual({ 'b--A': '1' });
    expect(alarms).toEqual(['there is no such account']);
    expect(worker.status(1, 'a', 'deliver')?.status.reason).toBe('there is no such account');
    expect(await worker.plan(1, ['a'])).toMatchObject([{ refusedBecause: 'there is no such account' }]);
  });

  test('a mirror whose owner lacks a right keeps the target as it is, and continues when the right returns', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('a', { A: '1' });
    const { worker, alarms } = await harness.startLeader();
    await harness.settled(1);
    harness.cluster.lacksRight(1, 'the owner lacks a right');
    await harness.host.until(() => alarms.length > 0);
    harness.cluster.write('a', { A: '2' });
    harness.cluster.remove('a');
    await harness.host.advance(5_000);
    expect(worker.status(1, 'a', 'withdraw')?.status.reason).toBe('the owner lacks a right');
    expect(harness.cloud.values()).toEqual({ 'a--A': '1' });
    harness.cluster.write('a', { A: '3' });
    harness.cluster.lacksRight(1, null);
    await harness.settled(1);
    expect(harness.cloud.values()).toEqual({ 'a--A': '3' });
  });

  test('a drain starts no delivery and waits for running ones', async () => {
    const harness = newHarness();
    harness.cloud.limits = { ...harness.cloud.limits, deliveriesMax: 1 };
    harness.cluster.define(1);
    harness.cluster.write('a', { A: '1' });
    harness.cluster.write('b', { A: '1' });
    const gate = Promise.withResolvers<void>();
    harness.cloud.before = () => gate.promise;
    const { worker } = await harness.startLeader();
    const drained = worker.drain();
    gate.resolve();
    await drained;
    expect(harness.cloud.values()).toEqual({ 'a--A': '1' });
    expect(harness.cluster.dueOf(1)).toMatchObject([{ environment: 'b' }]);
    const run = worker.run();
    await worker.stop();
    await run;
  });

  test('a stop does not wait forever for a call that hangs', async () => {
    const harness = newHarness();
    harness.cluster.define(1);
    harness.cluster.write('a', { A: '1' });
    harness.cloud.before = () => new Promise(() => {});
    const { worker } = await harness.startLeader();
    const stopped = worker.stop(5_000);
    await harness.host.advance(5_000);
    await stopped;
    await expect(worker.run()).resolves.toBeUndefined();
  });
});
