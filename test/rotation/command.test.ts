import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { examine } from '../cluster/examine.ts';
import { Notifier } from '../notify/notifier.ts';
import { admin, create, revision, serviceEnv, started, useRotationCluster } from './rotation-cluster.ts';
import { dayMs, generatedPassword } from './rotation.ts';

useRotationCluster();

test('two users alternate, and the old one is retired after the drain, when the consumer has the new password', async () => {
  const rotation = await create('cycle');
  rotation.set({ drain: undefined });
  const before = await revision();
  expect((await rotation.run('--dry-run')).stdout).toBe('cycle/db: not rotated yet\nNext step: prepare\n');
  expect(await revision()).toBe(before);
  expect(await rotation.step()).toMatchObject({ phase: 'idle', user: 'a', done: ['prepare', 'install', 'publish'] });
  const first = await rotation.read(admin);
  expect((await rotation.step()).done).toEqual([]);
  expect((await rotation.due()).waitsFor.map(({ kind }) => kind)).toEqual(['drain', 'consumer']);
  rotation.aheadMs += 3_600_000;
  expect((await rotation.run('--status')).stdout).toBe(
    'cycle/db: draining, generation 2, user b\nThe old login stays enabled, because:\n  - the consumer admin has not received the new password\n',
  );
  const second = await rotation.read(admin);
  expect([second.user, second.password === first.password, generatedPassword.test(second.password)]).toEqual(['b', false, true]);
  await admin.environments.set('cycle/db', { OTHER: 'a later change that the consumer has not read' });
  expect([(await rotation.step('--status')).next, rotation.enabled]).toEqual(['retire', 'ab']);
  expect([(await rotation.step()).done, rotation.enabled]).toEqual([['retire'], 'b']);

  await rotation.step('--unretire');
  expect([await rotation.waits(), rotation.enabled]).toEqual([['--unretire keeps the old login enabled until --retire'], 'ab']);
  expect([(await rotation.step('--retire')).phase, rotation.enabled]).toEqual(['idle', 'b']);
  expect((await admin.environments.get(rotation.state)).environment.variables.map(({ name }) => name)).toEqual(['STATE']);
});

test('--now replaces the password during a drain, ends the connections of both users, and cannot be undone', async () => {
  const rotation = await started('leak');
  await rotation.due();
  expect(await rotation.step('--now')).toMatchObject({ user: 'a', done: ['prepare', 'install', 'publish', 'retire'] });
  expect([rotation.enabled, readFileSync(join(rotation.folder, 'disconnected'), 'utf8')]).toEqual(['a', 'a\nb\n']);
  expect(await rotation.failure('--unretire')).toMatch(/^1 .*counts as leaked/);
});

test('a rotation that is a day late is overdue, and a drain that lasts a day is stuck and lists its uses', async () => {
  const [late, slow] = [await create('payments/late'), await create('payments/slow')];
  late.aheadMs = -32 * dayMs;
  slow.aheadMs = -32 * dayMs;
  await late.step();
  await slow.step();
  await slow.due();
  slow.aheadMs = 0;
  expect(await slow.run()).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('the consumer admin'),
    stderr: expect.stringContaining('is stuck'),
  });
  const viewer = await serviceEnv('notifier', 'viewer', 'payments/');
  expect((await examine(viewer)).found['rotations']).toBe('rotation-stuck rotation-overdue no-right');
  const notifier = await Notifier.create(viewer);
  try {
    await notifier.start();
    await notifier.event('rotation.overdue', { state: late.state });
    await notifier.event('rotation.stuck', { state: slow.state });
  } finally {
    await notifier.close();
  }
});
