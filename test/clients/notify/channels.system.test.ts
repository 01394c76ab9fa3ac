import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { afterEach, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { filesContaining, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { ChannelHook } from './channel-hook.ts';
import { fakeSlack, Receiver, signingSecret, urlSecret } from './receivers.ts';

const cluster = await useCluster({
  access: true,
  users: { mia: ['maintainer'] },
  memberFlags: (_, { folder }) => [`--backup-dir=${join(folder, 'backups')}`],
});
const { client, folder, processes } = cluster;
// The URL, and all values of this suite, contain this word.
const admin = cluster.admin.with({ hides: 'hush' });
const write = async (name: string): Promise<number> =>
  (await client.environments.set(name, { A: `hush ${Math.random()}` }, { createIfAbsent: true })).revision;
const newSlack = async () => closedAtEnd(await Receiver.start(fakeSlack));
const names = async (): Promise<string[]> => (await client.channels.list()).channels.map(({ name }) => name);

afterEach(async () => {
  for (const name of await names()) await client.channels.delete(name);
});

test('a new channel gets a test, and then the changes, requests and ending tokens of its scope, without values', async () => {
  const slack = await newSlack();
  await write('shop/prod');
  await client.environments.set('shop/prod', { EARLIER: 'hush' }, { at: new Date(Date.now() + 3_600_000) });
  for (const service of ['shop/web', 'blog/web']) await admin.run(`token create ${service} --for 2d`);
  const created = await admin.output('channel create ops --format slack --scope shop/', { stdin: `${slack.url}\n` });
  expect(created).toContain(`${new URL(slack.url).host} has accepted the test message`);
  // The leader has not polled yet.
  await client.environments.set('shop/prod', { POOL: 'hush' }, { at: new Date(Date.now() + 3_600_000) });
  await write('blog/prod');
  const revision = await write('shop/dev');
  const lines = (): string[] => slack.accepted.flatMap(({ shown }) => shown.split('\n'));
  await until(() => lines().length >= 4);
  expect(lines().toSorted()).toEqual([
    expect.stringMatching(/^The token \S+ of shop\/web ends on .* 'env-cli token create shop\/web'\.$/),
    'This is a test message of the channel ops of env-cli.',
    `admin created shop/dev at revision ${revision}: A.`,
    expect.stringMatching(/^admin submitted request 2 for shop\/prod: POOL\./),
  ]);
  await admin.waitFor('channel list -o json', /"lastDeliveryTime": ?"/);
  expect(await admin.output('channel list')).toMatch(/ops +slack +shop\/ +127\.0\.0\.1:\d+ .* ok/);
  expect(slack.raw).not.toContain('hush');
  expect((await client.access.denials()).denials).toEqual([]);
});

test('wrong input and a failing test store nothing, and no error has the path of the URL', async () => {
  const slack = await newSlack();
  const create = async (flags: string, stdin = slack.url): Promise<string> =>
    (await admin.attempt(`channel create ${flags}`, { stdin })).stderr;
  const ops = 'ops --format slack --scope quiet/';
  expect(await create(ops, `${slack.url}\n${slack.url}`)).toContain('the URL: must be one line');
  expect(await create(`${ops} --events changes,nothing`)).toContain('--events: can contain only changes, requests');
  expect(await create('Ops --format slack --scope /')).toContain('1 to 63 characters');
  expect(await create(`${slack.url} --format slack --scope /`)).toContain('asks for the URL');
  expect(await create(`ops --format webhook --scope / --secret-file ${writeIn(folder, 'wrong', 'hush')}`)).toContain('whsec_');
  expect(slack.attempts).toEqual([]);
  slack.reply = () => ({ status: 404, body: 'no_service' });
  expect(await create(ops)).toContain('HTTP 404 (no_service)');
  slack.reply = () => ({ status: 307, body: slack.url, headers: { location: slack.url } });
  expect(await create(ops)).toContain('a redirect, which is not followed');
  expect([slack.attempts.length, await names()]).toEqual([2, []]);
  slack.reply = () => ({ status: 200 });
  await create(ops);
  expect(await create(ops)).toContain('--replace');
  expect(slack.attempts).toHaveLength(3);
  await admin.run('channel test other', { exitCode: 3 });
});

test('a maintainer of the whole namespace can do nothing with channels', async () => {
  const { receiver } = await ChannelHook.create(client, 'ops', '/', ['changes']);
  const { channels } = await cluster.as('mia').client();
  const calls = [
    () => channels.create('own', { format: 'slack', scope: 'shop/', url: receiver.url }),
    () => channels.list(),
    () => channels.test('ops'),
    () => channels.delete('ops'),
  ];
  for (const call of calls) await expect(call()).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });
  expect([receiver.attempts.length, await names()]).toEqual([1, ['ops']]);
});

test('a silent or failing receiver delays no other channel, doctor names it, and a new URL gets its events', async () => {
  const hookOf = (name: string): Promise<ChannelHook> => ChannelHook.create(client, name, 'shop/', ['changes']);
  const [silent, gone, working] = [await hookOf('silent'), await hookOf('gone'), await hookOf('working')];
  silent.receiver.reply = () => null;
  gone.receiver.reply = () => ({ status: 410 });
  const revisions = [await write('shop/dev'), await write('shop/dev')];
  await working.event('environment.changed', { revision: revisions[1] });
  await admin.waitFor('channel list', /failing since .*HTTP\s+410/s);
  expect((await admin.attempt('doctor')).stdout).toMatch(/The channel gone has failed since .*env-cli channel test gone/s);
  const replaced = await hookOf('gone');
  await replaced.event('environment.changed', { revision: revisions[1] });
  expect(replaced.receiver.accepted.map(({ data }) => data['revision'])).toEqual([undefined, ...revisions]);
  expect(replaced.receiver.accepted[1]!.id).toBe(gone.receiver.attempts[1]!.id);
  expect(await admin.output('channel list')).not.toContain('failing');
  // A position has no revision. Those of the definitions reach no channel.
  expect((await client.cluster.status()).revision).toBe(revisions[1]! + 1);
  await client.channels.delete('working');
  await replaced.event('environment.changed', { revision: await write('shop/dev') });
  expect(working.types).toEqual(['test', 'environment.changed', 'environment.changed']);
});

test('the URL and the signing secret are in no response, log, audit record, backup or file of the member', async () => {
  const hook = await ChannelHook.create(client, 'ops', '/', ['changes']);
  await hook.event('environment.changed', { revision: await write('shop/dev') });
  await admin.runAll('channel test ops -o json', 'channel list -o json', 'list', 'backup --now');
  await admin.run('export channel/ops --namespace _server --reveal', { exitCode: 1 });
  expect(await admin.output('audit export')).toContain(`create channel ops to ${new URL(hook.receiver.url).host}`);
  expect(filesContaining(folder, 'channel/ops')).not.toEqual([]);
  const secrets = [urlSecret, signingSecret.slice(6)];
  expect(filesContaining(folder, ...secrets)).toEqual([]);
  expect(secrets.filter((secret) => processes.member(1).log.includes(secret))).toEqual([]);
});
