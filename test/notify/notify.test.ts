import assert from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Client, GrantKey } from '@env-cli/client';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { queuedEventsMax } from '../../apps/cli/src/verbs/notify/event-queue.ts';
import { GuardedCluster } from '../agent/guarded-cluster.ts';
import { isFullRun } from '../support/full-run.ts';
import { Notifier } from './notifier.ts';

const world = new GuardedCluster();
const notifiers: Notifier[] = [];
let admin: Client;

beforeAll(async () => {
  await world.start();
  ({ admin } = world);
});
afterEach(async () => {
  // A later notifier can use the folder of an earlier one.
  for (const notifier of notifiers.splice(0).toReversed()) {
    await notifier.close();
    // All values, labels and descriptions of this suite contain this word, and so does the URL.
    assert.doesNotMatch(notifier.receiver.raw + notifier.log, /hush/);
  }
});
afterAll(() => world.close());

function viewerGrant(service: string): GrantKey {
  return { subject: `service:default/${service}`, role: 'viewer', namespace: 'default', environments: 'payments/' };
}

/** A notifier whose service has only the role viewer for its scope. */
async function viewer(service: string): Promise<Notifier> {
  await admin.access.change([{ give: viewerGrant(service) }]);
  const { token } = await admin.identities.createToken(service);
  const env = { ENV_CLI_ENDPOINT: world.cluster.addresses, ENV_CLI_CA: join(world.folder, 'ca.pem'), ENV_CLI_TOKEN: token };
  notifiers.push(await Notifier.create(env));
  return notifiers.at(-1)!;
}

async function write(environment: string): Promise<number> {
  return (await admin.environments.set(environment, { A: `hush ${Math.random()}` }, { createIfAbsent: true })).revision;
}

async function denialsOf(service: string): Promise<number> {
  const { denials } = await admin.access.denials();
  return denials.filter(({ principal }) => principal.endsWith(service)).reduce((sum, { count }) => sum + count, 0);
}

test('a viewer gets the changes of its scope without values, with one event for all dependents, and is never denied', async () => {
  const notifier = await viewer('plain');
  await notifier.start();
  await write('other/prod');
  const variables = { PLAIN: { value: 'hush', comment: 'hush' }, KEY: { value: 'hush', secret: true } };
  await admin.environments.create('payments/base', { variables, labels: { a: 'hush' }, description: 'hush', reason: 'new' });
  const operations = ['payments/a', 'payments/b'].flatMap((environment) => [
    { kind: 'create', environment } as const,
    { kind: 'set-parents', environment, parents: ['payments/base'] } as const,
  ]);
  await admin.environments.write({
    operations: [{ kind: 'link-grants', environment: 'payments/base', give: [{ scope: 'payments/' }] }, ...operations],
  });
  await write('payments/base');
  await notifier.event('environment.changed', { revision: await write('payments/a') });
  expect(notifier.receiver.accepted.map(({ data }) => data)).toMatchObject([
    { environment: 'payments/base', action: 'created', variables: ['KEY', 'PLAIN'], principal: 'admin', reason: 'new' },
    { environment: 'payments/base', action: 'updated', variables: [] },
    { environment: 'payments/a', action: 'created' },
    { environment: 'payments/b', action: 'created' },
    { environment: 'payments/base', action: 'updated' },
    { environments: ['payments/a', 'payments/b'], sources: ['payments/base'], variables: ['A'] },
    { environment: 'payments/a', action: 'updated' },
  ]);
  expect([await notifier.readiness(), await denialsOf('plain'), await notifier.stop()]).toEqual(['ready\n', 0, 0]);
  expect(notifier.log).toContain('alarms are not sent: they need the right inspect');
});

test('no change is missing after an outage of the receiver and kill -9, and a repeated event has the same id', async () => {
  const notifier = await viewer('outage');
  const { receiver } = notifier;
  await notifier.start('--unhealthy-after=1ms');
  receiver.reply = () => ({ status: 503 });
  const count = isFullRun ? 2 * queuedEventsMax : 10;
  const revisions = await Promise.all(Array.from({ length: count }, () => write('payments/prod')));
  await notifier.until(async () => (await notifier.readiness()) === 'not ready: deliveries\n');
  await notifier.stop('SIGKILL');
  revisions.push(await write('payments/prod'));
  receiver.reply = () => ({ status: 204 });
  if (!isFullRun) notifier.ageLock();
  await notifier.start();
  await notifier.event('environment.changed', { revision: revisions.at(-1) });
  expect(receiver.accepted.map(({ data }) => data['revision'])).toEqual(revisions.toSorted((a, b) => a - b));
  expect(receiver.attempts[0]).toEqual(receiver.accepted[0]);
});

test('a compaction of unsent changes and a damaged state file each cause one gap, and later changes follow', async () => {
  const notifier = await viewer('gaps');
  await notifier.start();
  await notifier.stop();
  await write('payments/prod');
  await admin.cluster.compact(await write('payments/prod'));
  await notifier.start();
  await notifier.event('environment.changed', { revision: await write('payments/prod') });
  await notifier.stop();
  writeFileSync(notifier.stateFile, '{"posi');
  await notifier.start();
  await notifier.event('environment.changed', { revision: await write('payments/prod') });
  const sequence = notifier.receiver.accepted.map(({ type, data }) => data['cause'] ?? type);
  expect(sequence).toEqual(['compacted', 'environment.changed', 'state-damaged', 'environment.changed']);
});

test('requests, a failed mirror, an alarm and expiring secrets are sent once, also across a restart', async () => {
  const flag = '--console-url=https://env.example.com/ui/';
  const expireTime = new Date(Date.now() + 3_600_000);
  await admin.environments.create('payments/live', { variables: { KEY: { value: 'hush', secret: true, expireTime } } });
  await admin.environments.set('payments/live', { LEVEL: 'hush' }, { temporaryMs: 3_600_000 });
  await write('payments/safe');
  await admin.protections.put([{ scope: 'payments/safe', selfApproval: true }]);
  const notifier = await viewer('all');
  await admin.access.change([{ give: { ...viewerGrant('all'), role: 'auditor', namespace: '*', environments: '' } }]);
  await notifier.start(flag);
  const { data } = await notifier.event('secrets.expiring');
  expect(data['variables']).toMatchObject([{ environment: 'payments/live', variable: 'KEY', kind: 'expiring' }]);
  // A start polls at once, so the short run need not wait for the next poll.
  if (!isFullRun) await notifier.stop();

  const { number } = (await admin.environments.set('payments/safe', { A: 'hush' }, { request: true })).request!;
  await admin.requests.approve(number, (await admin.requests.show(number)).nonce);
  await admin.requests.wait(number);
  await admin.environments.set('payments/safe', { B: 'hush' }, { emergency: true, reason: 'outage' });
  const directory = join(world.folder, 'files');
  mkdirSync(join(directory, 'payments'), { recursive: true });
  writeFileSync(join(directory, 'payments/live.env'), 'FOREIGN=hush\n');
  await admin.mirrors.create({
    name: 'files',
    prefix: 'payments/live',
    target: { provider: 'file', directory, format: 'dotenv' },
  });
  await notifier.until(async () => (await admin.mirrors.list()).mirrors[0]!.failedCount > 0);
  if (!isFullRun) await notifier.start(flag);
  await notifier.event('request.applied', { number, link: `https://env.example.com/ui/requests/${number}` });
  await notifier.event('mirror.failed', { mirror: 'files', cause: 'dead-letter' });
  await notifier.event('alarm.raised', { kind: 'emergency-write' });
  await notifier.stop();

  await admin.environments.set('payments/safe', { C: 'hush' }, { emergency: true, reason: 'again' });
  await notifier.start(flag);
  await notifier.event('environment.changed', { revision: await write('payments/prod') });
  await notifier.until(() => notifier.events('alarm.raised').length > 1);
  const types = notifier.receiver.accepted.map(({ type }) => type).filter((type) => type !== 'environment.changed');
  expect(types.toSorted().join(' ')).toBe(
    'alarm.raised alarm.raised mirror.failed request.applied request.approved request.submitted secrets.expiring',
  );
  await admin.environments.delete('payments/live');
  await admin.mirrors.delete('files');
});

if (isFullRun) {
  test('after 410, the notifier exits with code 3, and its next start sends the event', async () => {
    const notifier = await viewer('gone');
    await notifier.start();
    notifier.receiver.reply = () => ({ status: 410, body: 'channel_is_archived' });
    const revision = await write('payments/prod');
    expect([await notifier.exited, notifier.log]).toEqual([3, expect.stringContaining('HTTP 410 (channel_is_archived)')]);
    notifier.receiver.reply = () => ({ status: 200 });
    await notifier.start();
    await notifier.event('environment.changed', { revision });
  });

  test('a message is repeated if the receiver does not respond within 15 seconds', async () => {
    const notifier = await viewer('silent');
    await notifier.start();
    notifier.receiver.reply = () => (notifier.receiver.attempts.length === 1 ? null : { status: 200 });
    await notifier.event('environment.changed', { revision: await write('payments/prod') });
    expect(notifier.log).toContain('no response within 15 s');
  });

  test('a second process with the same state file waits until the first one has stopped', async () => {
    const [first, second] = [await viewer('first'), await viewer('second')];
    await first.start();
    second.spawn(`--state=${first.stateFile}`);
    await second.until(() => second.log.includes('waiting for'));
    await first.event('environment.changed', { revision: await write('payments/prod') });
    await first.stop();
    const revision = await write('payments/prod');
    await second.event('environment.changed', { revision });
    expect(second.events('environment.changed')).toHaveLength(1);
  });

  test('a notifier that loses its right turns unhealthy with few denials, and its next start exits with code 1', async () => {
    const notifier = await viewer('revoked');
    await notifier.start('--unhealthy-after=10s');
    await admin.access.change([{ revoke: viewerGrant('revoked') }]);
    await notifier.until(async () => (await notifier.readiness()).split(',').length === 3);
    expect([await denialsOf('revoked'), await notifier.stop()]).toEqual([3, 0]);
    notifier.spawn();
    expect([await notifier.exited, notifier.log]).toEqual([1, expect.stringContaining('The role viewer contains this right')]);
  });

  test('while access control is off, a token without the right for alarms is denied only once', async () => {
    const notifier = await viewer('token');
    await admin.access.change([{ setMode: 'off' }]);
    await notifier.start();
    // Each request shows that a further poll has run.
    for (const A of ['hush 1', 'hush 2']) {
      const { request } = await admin.environments.set('payments/prod', { A }, { at: new Date(Date.now() + 3_600_000) });
      await notifier.event('request.submitted', { number: request!.number });
    }
    expect([await denialsOf('token'), await notifier.readiness()]).toEqual([1, 'ready\n']);
    await admin.access.change([{ setMode: 'on' }]);
  });

  test('a notifier is unhealthy while the cluster is down, and continues afterwards', async () => {
    const notifier = await viewer('down');
    await notifier.start('--unhealthy-after=1ms');
    await world.cluster.end(1);
    await notifier.until(async () => (await notifier.readiness()).includes('requests'));
    world.cluster.startMember(1);
    await world.cluster.ready();
    await notifier.event('environment.changed', { revision: await write('payments/prod') });
    await notifier.until(async () => (await notifier.readiness()) === 'ready\n');
    expect(notifier.events('gap')).toEqual([]);
  });
}
