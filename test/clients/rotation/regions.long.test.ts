import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Client } from '@env-cli/client';
import { stateIn } from '@env-cli/rotation';
import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { User } from '../../kit/user.ts';
import { LocalFederation } from '../../regions/federation.ts';
import { Rotation } from './rotation.ts';

const waitMs = 60_000;
let federation: LocalFederation;
let eu: Client;
let us: Client;

beforeAll(async () => {
  federation = closedAtEnd(await LocalFederation.start({ regions: ['eu', 'us'] }));
  [eu, us] = [federation.client('eu'), federation.client('us')];
  for (const region of federation.names)
    await cli(region, `context set ${region} --endpoint ${federation.cluster(region).addresses}`);
});

function envOf(region: string): Record<string, string> {
  return { ENV_CLI_ENDPOINT: federation.cluster(region).addresses, XDG_CONFIG_HOME: federation.directory };
}

const cli = (region: string, line: string) => new User({ env: envOf(region) }).run(line);

async function create(name: string, client = eu, env = envOf('eu')): Promise<Rotation> {
  await client.environments.create(name);
  const rotation = new Rotation(federation.directory, name, env);
  rotation.set({ consumers: ['unauthenticated'], regions: { eu: 'eu', us: 'us' } });
  return rotation;
}

/** Makes `client` the consumer. */
async function subscribe({ environment }: Rotation, client: Client): Promise<void> {
  await client.environments.watch({ name: environment, view: 'full', progress: true }).next();
}

async function place(prefix: string, options: Parameters<Client['regions']['setPlacement']>[1] = {}): Promise<void> {
  await eu.regions.setPlacement(prefix, options);
  await cli('eu', `placement wait ${prefix}`);
}

test('a copy prevents the retirement without a context, with a wrong one, and with a mirror or a program that is behind', async () => {
  await place('copied/');
  const rotation = await create('copied/db');
  await rotation.step();
  await cli('us', `mirror create files --file ${federation.directory}/mirror --scope copied/db --copies`);
  await cli('us', 'mirror pause files');
  await rotation.read(us);
  const stop = new AbortController();
  await us.environments.watch({ name: 'copied/db', view: 'full', namesOnly: true, progress: true, signal: stop.signal }).next();
  await subscribe(rotation, eu);
  await rotation.due();
  rotation.set({ regions: undefined });
  const reader = 'unauthenticated at 127.0.0.1 (copied/db in the region us) has read only the old password';
  expect(await rotation.waits()).toEqual(['the region us has a copy, but no context in the field regions', reader]);
  for (const context of ['eu', 'absent']) {
    rotation.set({ regions: { us: context } });
    expect(await rotation.waits()).toEqual([expect.stringMatching(/^the region us cannot be checked: .*context/), reader]);
  }
  rotation.set({ regions: { us: 'us' } });
  expect(await rotation.waits()).toEqual([
    'the mirror files in the region us has not delivered copied/db',
    'unauthenticated at 127.0.0.1 has an earlier revision of copied/db in the region us',
  ]);
  await cli('us', 'mirror resume files');
  await rotation.read(us);
  await until(async () => (await rotation.step()).phase === 'idle', waitMs);
  stop.abort();
  expect(rotation.enabled).toBe('b');
});

test('a rotation continues after a placement is added, moved and removed, and a copy names the home', async () => {
  const rotation = await create('moved/db');
  await rotation.step();
  await place('moved/');
  await rotation.due();
  await eu.regions.movePlacement('moved/', 'us');
  await federation.settled('moved/', 'us');
  expect(await rotation.failure()).toMatch(/^1 .*the home of moved\/db is the region us/);
  rotation.env = envOf('us');
  await subscribe(rotation, eu);
  expect(await rotation.step()).toMatchObject({ waitsFor: [], done: ['retire'] });
  await us.regions.removePlacement('moved/');
  expect((await rotation.due()).user).toBe('a');
});

test('a shared placement, and a state in another placement or slot, are refused', async () => {
  await place('shared/', { shared: true });
  expect(await (await create('shared/db')).failure()).toMatch(/^1 .*is shared between regions/);
  await place('hashed/', { hashedHome: true, slotCount: 4 });
  const rotation = await create('hashed/shop/db');
  for (const state of ['local', 'hashed/other/state']) {
    rotation.set({ state });
    expect(await rotation.failure()).toMatch(/^1 .*name an environment below hashed\/shop\//);
  }
  rotation.set({ state: rotation.state });
  const results: string[] = [];
  for (const region of federation.names) {
    rotation.env = envOf(region);
    results.push(await rotation.failure());
  }
  expect(results.toSorted()).toEqual([
    expect.stringMatching(/^0 Prepared/),
    expect.stringMatching(/^1 .*the home of .* is the region (eu|us)/),
  ]);
  const home = results[0]!.startsWith('0') ? 'eu' : 'us';
  rotation.env = envOf(home);
  await rotation.due();
  await subscribe(rotation, federation.client(home));
  expect(await rotation.step()).toMatchObject({ waitsFor: [], done: ['retire'] });
});

test('after a forced move that has lost a publication, the rotation stops and changes no login', async () => {
  await place('forced/');
  const rotation = await create('forced/db');
  await rotation.step();
  await rotation.read(us);
  const { clusterId } = await eu.cluster.status();
  federation.cut('eu');
  rotation.set({ regions: undefined });
  await rotation.due();
  await us.regions.movePlacement('forced/', 'us', { force: 'eu is lost' });
  rotation.env = envOf('us');
  expect([await rotation.failure(), rotation.enabled]).toEqual([
    expect.stringMatching(/^1 .*later generation than the state/),
    'ab',
  ]);
  expect(await rotation.step('--repair')).toMatchObject({ generation: 3, user: 'a' });
  // The mark at a database has this id.
  expect(stateIn((await us.environments.get(rotation.state)).environment)?.origin).toBe(clusterId);
  federation.heal();
});

test('after a restart, the incomplete list alone prevents the retirement, and after a restore, the rotation stops', async () => {
  const { addresses, client, folder, processes, restore } = await useCluster({ needs: 'signals' });
  const rotation = await create('db', client, { ENV_CLI_ENDPOINT: addresses });
  await rotation.step();
  const backup = join(folder, 'a.backup');
  await writeFile(backup, await client.cluster.backup());
  rotation.set({ drain: '1h' });
  await rotation.due();
  await subscribe(rotation, client);
  await rotation.step();
  rotation.set({ drain: '0s' });
  await processes.end(1, 'SIGTERM');
  await processes.startStopped();
  expect(await rotation.waits()).toEqual([
    expect.stringMatching(/^the list of instances of db is incomplete: member 1 has restarted/),
  ]);

  await processes.end(1, 'SIGTERM');
  await restore(backup, `--master-key-file=${processes.masterKeyFile}`);
  expect([await rotation.failure(), rotation.enabled]).toEqual([expect.stringMatching(/^1 .*as after a restore/), 'ab']);
}, 180_000);
