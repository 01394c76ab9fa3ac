import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { all } from '../../support/all-items.ts';
import { viewerGrant, type Viewers } from './viewers.ts';

/** `count` changes wait for the receiver. With `waitsForLock`, the lock of the killed process expires in real time. */
export function outageTest(
  { viewer, write }: Viewers,
  { count, waitsForLock }: { readonly count: number; readonly waitsForLock: boolean },
): void {
  test('no change is missing after an outage of the receiver and kill -9, and a repeated event has the same id', async () => {
    const notifier = await viewer('outage', { isProcess: true });
    const { receiver } = notifier;
    await notifier.start('--unhealthy-after=1ms');
    receiver.reply = () => ({ status: 503 });
    const revisions = await Promise.all(Array.from({ length: count }, () => write('payments/prod')));
    await notifier.until(async () => (await notifier.readiness()) === 'not ready: deliveries\n');
    await notifier.stop('SIGKILL');
    revisions.push(await write('payments/prod'));
    receiver.reply = () => ({ status: 204 });
    if (!waitsForLock) notifier.ageLock();
    await notifier.start();
    await notifier.event('environment.changed', { revision: revisions.at(-1) });
    expect(receiver.accepted.map(({ data }) => data['revision'])).toEqual(revisions.toSorted((a, b) => a - b));
    expect(receiver.attempts[0]).toEqual(receiver.accepted[0]);
  });
}

/** With `waitsForPoll`, a running notifier finds the events. Otherwise it is restarted, because a start polls at once. */
export function polledEventsTest(
  { client, folder, viewer, write }: Viewers,
  { waitsForPoll }: { readonly waitsForPoll: boolean },
): void {
  test('requests, a failed mirror, an alarm and expiring secrets are sent once, also across a restart', async () => {
    const flag = '--console-url=https://env.example.com/ui/';
    const expireTime = new Date(Date.now() + 3_600_000);
    await client.environments.create('payments/live', { variables: { KEY: { value: 'hush', secret: true, expireTime } } });
    await client.environments.set('payments/live', { LEVEL: 'hush' }, { temporaryMs: 3_600_000 });
    await write('payments/safe');
    await client.protections.put([{ scope: 'payments/safe', selfApproval: true }]);
    const notifier = await viewer('all');
    await client.access.change([{ give: { ...viewerGrant('all'), role: 'auditor', namespace: '*', environments: '' } }]);
    await notifier.start(flag);
    const { data } = await notifier.event('secrets.expiring');
    expect(data['variables']).toMatchObject([{ environment: 'payments/live', variable: 'KEY', kind: 'expiring' }]);
    if (!waitsForPoll) await notifier.stop();

    const { number } = (await client.environments.set('payments/safe', { A: 'hush' }, { request: true })).request!;
    await client.requests.approve(number, (await client.requests.show(number)).nonce);
    await client.requests.wait(number);
    await client.environments.set('payments/safe', { B: 'hush' }, { emergency: true, reason: 'outage' });
    const directory = join(folder, 'files');
    writeIn(directory, 'payments/live.env', 'FOREIGN=hush\n');
    await client.mirrors.create({
      name: 'files',
      prefix: 'payments/live',
      confirmPrefix: true,
      target: { provider: 'file', directory, format: 'dotenv' },
    });
    await notifier.until(async () => (await client.mirrors.list()).mirrors[0]!.failedCount > 0);
    if (!waitsForPoll) await notifier.start(flag);
    await notifier.event('request.applied', { number, link: `https://env.example.com/ui/requests/${number}` });
    await notifier.event('mirror.failed', { mirror: 'files', cause: 'dead-letter' });
    await notifier.event('alarm.raised', { kind: 'emergency-write' });
    await notifier.stop();

    await client.environments.set('payments/safe', { C: 'hush' }, { emergency: true, reason: 'again' });
    await notifier.start(flag);
    await notifier.event('environment.changed', { revision: await write('payments/prod') });
    await notifier.until(() => notifier.events('alarm.raised').length > 1);
    const types = notifier.receiver.accepted.map(({ type }) => type).filter((type) => type !== 'environment.changed');
    expect(types.toSorted().join(' ')).toBe(
      'alarm.raised alarm.raised mirror.failed request.applied request.approved request.submitted secrets.expiring',
    );
    await client.environments.delete('payments/live');
    await client.mirrors.delete('files');
  });

  test('a refused return is sent with its obstacle', async () => {
    const { environments, requests } = client;
    const variables = { HOST: 'hush', URL: { template: '${HOST}' } };
    await environments.create('payments/stuck');
    // The template outlasts the variable that it needs.
    await environments.set('payments/stuck', variables, { temporaryMs: 3_600_000 });
    await environments.set('payments/stuck', { HOST: 'hush' }, { temporaryMs: 1_000 });
    const notifier = await viewer('returns');
    await until(
      async () => (await all(requests.temporaryValues({ scope: 'payments/stuck' }))).some(({ refused }) => refused),
      60_000,
    );
    await notifier.start();
    const { data } = await notifier.event('return.refused', { environment: 'payments/stuck' });
    expect(data).toMatchObject({ variables: ['HOST'], problem: expect.stringContaining('the template URL') });
    await environments.delete('payments/stuck');
  });
}
