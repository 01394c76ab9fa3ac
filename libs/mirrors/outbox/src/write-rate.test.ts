import { createHmac } from 'node:crypto';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';

import { FakeCluster } from './testing/fake-cluster.ts';
import { FakeHost } from './testing/fake-host.ts';
import { defaultOutboxLimits } from './outbox-limits.ts';
import type { AttemptEvent } from './ports.ts';
import { TargetError } from './provider.ts';
import { FakeCloud } from './testing/fake-cloud.ts';
import { OutboxWorker } from './outbox-worker.ts';

const intervalMs = 600_000;
let host: FakeHost;
let cluster: FakeCluster;
let cloud: FakeCloud;
let events: AttemptEvent[];
let worker: OutboxWorker;

beforeEach(async () => {
  host = new FakeHost();
  cluster = new FakeCluster();
  cloud = new FakeCloud();
  cloud.limits = { ...cloud.limits, keyWrites: { writesBurst: 2, intervalMs } };
  events = [];
  worker = new OutboxWorker({
    cluster: { clusterId: 'c1', epoch: 1 },
    source: cluster,
    reports: cluster,
    imports: cluster,
    open: cloud.open,
    hash: (bytes) => createHmac('sha256', 'a key').update(bytes).digest('hex'),
    host,
    observer: { attempted: (event) => events.push(event), alarm: () => {}, transientError: () => {} },
    limits: { ...defaultOutboxLimits, scanIntervalMs: 1e12 },
  });
  cluster.onChange(() => worker.changed());
  cluster.define(1, { deleteShareMaxPercent: 100 });
  worker.leadership({ term: 1 });
  await host.advance(1_100);
});
afterEach(async () => {
  await Promise.all([worker.stop(0), host.advance(0)]);
});

/** Writes an environment and runs the deliveries of the next second. */
async function write(variables: Readonly<Record<string, string>>): Promise<void> {
  cluster.write('prod', variables);
  await host.advance(1_000);
}

/** Makes every write fail. */
function failing(failure: TargetError): FakeCloud['before'] {
  return (call) => (call.startsWith('write') ? Promise.reject(failure) : Promise.resolve());
}

describe('keys with a limited write rate', () => {
  test('a key above its write rate waits with a reason and a time, and then gets the newest value', async () => {
    for (const value of ['1', '2', '3', '4']) await write({ A: value });
    expect(cloud.values()).toEqual({ 'prod--A': '2' });
    expect(worker.status(1, 'prod', 'deliver')).toMatchObject({
      status: {
        state: 'PENDING',
        reason: expect.stringMatching(
          /^prod--A: the key was written 2 times without a pause, and can now be written once in 600 s/,
        ),
      },
      attempts: 0,
    });
    const waitMs = worker.status(1, 'prod', 'deliver')!.nextAttemptInMs!;
    expect([waitMs > intervalMs - 5_000, waitMs <= intervalMs]).toEqual([true, true]);
    await host.advance(waitMs - 1);
    expect(cloud.values()).toEqual({ 'prod--A': '2' });
    await host.advance(1_000);
    expect(cloud.values()).toEqual({ 'prod--A': '4' });
    expect(cloud.writes().filter((call) => call === 'write prod--A').length).toBe(3);
    expect(cluster.heldOf(1)).toMatchObject([{ environment: 'prod', revision: 4, failed: false }]);
  });

  test('a delayed key does not delay other keys of its environment', async () => {
    for (const value of ['1', '2', '3']) await write({ A: value, B: 'b' });
    await write({ A: '4', B: 'other' });
    expect(cloud.values()).toEqual({ 'prod--A': '2', 'prod--B': 'other' });
    expect(worker.status(1, 'prod', 'deliver')?.status.variables).toMatchObject([{ variable: 'A', state: 'PENDING' }]);
  });

  test('deletions wait for delayed keys', async () => {
    for (const value of ['1', '2']) await write({ A: value, GONE: 'x' });
    await write({ A: '3' });
    expect(cloud.values()).toEqual({ 'prod--A': '2', 'prod--GONE': 'x' });
    await host.advance(intervalMs);
    expect(cloud.values()).toEqual({ 'prod--A': '3' });
  });

  test('a delay because of the write rate never causes a dead letter', async () => {
    for (let i = 0; i < 40; i++) {
      await write({ A: String(i) });
      await host.advance(intervalMs / 4);
    }
    await host.advance(intervalMs);
    expect(events.every(({ outcome }) => outcome === 'delivered' || outcome === 'retry')).toBe(true);
    expect(cloud.values()).toEqual({ 'prod--A': '39' });
  });

  test('an environment with a refused key becomes a dead letter only after its delayed keys are written', async () => {
    for (const value of ['1', '2', '3']) await write({ A: value, EMPTY: '' });
    expect(worker.status(1, 'prod', 'deliver')?.nextAttemptInMs).toBeGreaterThan(0);
    await host.advance(intervalMs + 1_000);
    expect(cloud.values()).toEqual({ 'prod--A': '3' });
    expect(cluster.heldOf(1)).toMatchObject([{ revision: 3, failed: true }]);
  });

  test('writes that can have succeeded count, and refused ones do not', async () => {
    await write({ A: '1' });
    cloud.before = failing(new TargetError('refused', 'no'));
    for (const value of ['2', '3', '4']) await write({ A: value });
    cloud.before = () => Promise.resolve();
    await write({ A: '5' });
    expect(cloud.values()).toEqual({ 'prod--A': '5' });
    await host.advance(10 * intervalMs);
    cloud.before = failing(new TargetError('connection-lost', 'cut'));
    cluster.write('prod', { A: '6' });
    await host.until(() => cloud.calls.filter((call) => call === 'write prod--A').length >= 7);
    cloud.before = () => Promise.resolve();
    await host.advance(30_000);
    await write({ A: '7' });
    expect(worker.status(1, 'prod', 'deliver')?.status.state).toBe('PENDING');
  });

  test('the write rate is remembered while a mirror is paused', async () => {
    for (const value of ['1', '2']) await write({ A: value });
    for (const paused of [true, false]) {
      cluster.define(1, { deleteShareMaxPercent: 100, paused });
      await host.advance(1_000);
    }
    await write({ A: '3' });
    expect(cloud.values()).toEqual({ 'prod--A': '2' });
  });
});
