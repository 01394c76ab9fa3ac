import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { eventually, until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { userAt } from '../../kit/user.ts';
import { LocalFederation } from '../../regions/federation.ts';
import { read, write } from '../../regions/values.ts';
import { all } from '../../support/all-items.ts';

const waitMs = 180_000;
const saysDrill = expect.stringContaining('is a restore drill');
const mirrored = { awaitMirrors: { names: ['files'] } };
/** The connections that restored clusters have opened. */
const connections = { region: 0, audit: 0 };
const listeners = (['region', 'audit'] as const).map((kind) =>
  closedAtEnd(
    createServer((socket) => {
      connections[kind]++;
      socket.destroy();
    }),
  ),
);
let federation: LocalFederation;
let drill: Awaited<ReturnType<typeof restored>>;
let client: Client;
let flags: string[];

const path = (name: string): string => join(federation.directory, name);
const atTarget = (): unknown => JSON.parse(readFileSync(path('target/live/app.json'), 'utf8'));
const cli = (command: string) => drill.user.attempt(command);
const effects = () => ({ ...connections, backups: existsSync(path('backups')), target: atTarget() });
const none = { region: 0, audit: 0, backups: false, target: { X: 'new' } };

async function restored(...extra: readonly string[]) {
  const { processes, restore } = await useCluster({ spareCount: 1, masterKeyFlags: () => [], flags, starts: false });
  const output = await restore(path('eu.backup'), ...flags, ...extra);
  return { processes, output, user: userAt(processes.member(1).apiAddress) };
}

beforeAll(async () => {
  federation = closedAtEnd(await LocalFederation.start({ regions: ['eu', 'us'] }));
  const eu = federation.client('eu');
  const { addresses, masterKeyFile } = federation.cluster('eu');
  await eu.mirrors.create({
    name: 'files',
    prefix: 'live/',
    target: { provider: 'file', directory: path('target'), format: 'json' },
  });
  await eu.environments.create('live/app', { variables: { X: { value: 'old', secret: true } }, ...mirrored });
  await write(eu, 'shop/app', 'placed');
  await eu.regions.setPlacement('shop/');
  await federation.settled('shop/', 'eu');
  await userAt(addresses).run(['backup', path('eu.backup')]);
  await eu.environments.set('live/app', { X: 'new' }, mirrored);
  await Promise.all(federation.names.map((name) => federation.kill(name)));

  await Promise.all(listeners.map((listener) => once(listener.listen(0, '127.0.0.1'), 'listening')));
  const [region, audit] = listeners.map((listener) => `127.0.0.1:${(listener.address() as AddressInfo).port}`);
  const settings = [
    `[security]\nmaster_key_file = "${masterKeyFile}"`,
    `[backup]\ndirectory = "${path('backups')}"\ninterval = "1s"`,
    `[audit]\notlp_endpoint = "http://${audit}"`,
  ];
  writeFileSync(path('member.toml'), settings.join('\n'));
  const ofRegion = federation.flagsOf('eu', 1).filter((flag) => !flag.startsWith('--regions='));
  flags = [`--config=${path('member.toml')}`, ...ofRegion, `--regions=us=${region}`];
  drill = await restored('--drill');
  client = await userAt(drill.processes.addresses).client({ timeoutMs: waitMs });
}, 600_000);

test('a drill serves the secrets of the backup, and says that it is a drill', async () => {
  expect(drill.output).toContain('This is a drill');
  expect(await read(client, 'live/app')).toBe('old');
  expect([drill.processes.member(1).log, (await cli('cluster status')).stderr]).toEqual([saysDrill, saysDrill]);
}, 300_000);

test('a drill reports no delivery, not even one from before the backup', async () => {
  expect(await all(client.mirrors.status('files'))).toMatchObject([{ state: 'blocked-by-policy', error: saysDrill }]);
  expect(await client.mirrors.wait({ revision: 1, timeoutMs: 20_000 })).toMatchObject({
    behind: ['files'],
    stuck: [{ reason: 'drill' }],
  });
  await client.mirrors.retry('files');
  expect(await client.mirrors.wait({ revision: 1 })).toMatchObject({ behind: ['files'] });
  expect(await cli('set live/app X=drill --wait mirrored')).toMatchObject({ exitCode: 1, stderr: saysDrill });
});

test.each([
  'mirror plan files',
  'mirror test files',
  'mirror take-back files',
  'cloud list --mirror files',
  'cloud get live/app --mirror files',
  'cloud create other A=1 --mirror files',
  'cloud import live/app --mirror files --yes',
])('a drill refuses %s', async (command) => {
  expect(await cli(command)).toMatchObject({ exitCode: 1, stderr: saysDrill });
});

test('a drill does not check the target of a new mirror', async () => {
  const target = { provider: 'file', directory: path('member.toml/below-a-file'), format: 'json' } as const;
  await expect(client.mirrors.create({ name: 'more', scope: '/', target })).resolves.toMatchObject({ mirror: { name: 'more' } });
});

test('the drill of a region becomes the home of its placements without a call', async () => {
  await expect(client.regions.rejoin()).rejects.toThrow('--alone');
  await client.regions.rejoin({ alone: true });
  expect(await read(client, 'shop/app')).toBe('placed');
  await write(client, 'shop/app', 'drill');
  expect(effects()).toEqual(none);
}, 300_000);

test('a drill calls nothing after a restart, or with a leader that joined it', async () => {
  await drill.processes.end(1);
  await drill.processes.startStopped();
  const joining = drill.processes.joinMember(2, 2);
  await until(() => joining.log.includes('waits to be added'), waitMs);
  await eventually(
    'member 2 is added',
    () => client.cluster.addMember({ memberId: 2, peerAddress: joining.peerAddress }),
    waitMs,
  );
  await drill.processes.ready();
  await eventually('member 2 is the leader', () => client.cluster.transferLeader(2), waitMs);
  await write(client, 'live/app', 'joined');
  await expect(client.mirrors.plan('files')).rejects.toMatchObject({ message: saysDrill });
  expect((await client.cluster.statusOfAll()).members).toMatchObject([{ status: { drill: true } }, { status: { drill: true } }]);
  await client.close();
  for (const id of [1, 2]) await drill.processes.end(id, 'SIGTERM');
  expect(effects()).toEqual(none);
}, 600_000);

test('an ordinary restore with the same options names its target, and makes all these calls', async () => {
  await drill.processes.close();
  const { user, output } = await restored();
  expect(output).toContain(`file "${path('target')}" (mirror files of the namespace default)`);
  for (const command of ['get live/app --reveal', 'region rejoin']) await user.attempt(command);
  await until(
    () => connections.region > 0 && connections.audit > 0 && effects().backups && readdirSync(path('backups')).length > 0,
    waitMs,
  );
  await user.attempt('cloud sync push --overwrite --timeout 2m');
  await until(() => JSON.stringify(atTarget()) === '{"X":"old"}', waitMs);
}, 600_000);
