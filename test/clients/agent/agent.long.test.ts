import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import type { Program } from '../../kit/program.ts';
import { addConsumer, type Consumer, secret } from './consumer.ts';

const cluster = await useCluster({ access: true });
const { client, folder, processes } = cluster;
writeIn(folder, 'cache.key', randomBytes(32));
const pathOf = (name: string): string => join(folder, name);
const textOf = (name: string): string => (existsSync(pathOf(name)) ? readFileSync(pathOf(name), 'utf8') : '');
const cacheFiles = (name: string): string[] =>
  existsSync(pathOf(`${name}-cache`)) ? readdirSync(pathOf(`${name}-cache`)).filter((file) => file.endsWith('.live')) : [];

function spawnAgent({ grant: { environments: name }, spawn }: Consumer, ...flags: readonly string[]): Program {
  return spawn(['agent', name, `--file=${name}.json`, `--cache-dir=${name}-cache`, '--cache-key-file=cache.key', ...flags]);
}

const listening = /listening on (\S+)\n/;

async function readyAgent(
  consumer: Consumer,
  ...flags: readonly string[]
): Promise<Program & { get(path?: string): Promise<Response> }> {
  const agent = spawnAgent(consumer, '--listen=127.0.0.1:0', '--no-password', ...flags);
  const [, url] = await agent.waitFor(listening);
  const name = consumer.grant.environments;
  const get = (path = `/v1/environments/${name}`): Promise<Response> =>
    fetch(`${url}${path}`, { headers: { 'X-Env-Cli-Agent': 'true' } });
  await until(async () => (await get('/readyz')).ok && cacheFiles(name).length === 1);
  return Object.assign(agent, { get });
}

test('the agent follows changes, a deletion and a new environment, and replaces its file by rename', async () => {
  const agent = await readyAgent(await addConsumer(cluster, 'web'));
  expect(await (await agent.get()).json()).toEqual({ KEY: secret, LEVEL: 'info' });
  const before = statSync(pathOf('web.json'));
  expect(before.mode & 0o777).toBe(0o600);
  await client.environments.set('web', { LEVEL: 'debug' });
  await until(() => textOf('web.json').includes('debug'));
  expect(statSync(pathOf('web.json')).ino).not.toBe(before.ino);

  await client.environments.delete('web');
  await until(() => !existsSync(pathOf('web.json')));
  expect((await agent.get()).status).toBe(404);
  await client.environments.create('web', { variables: { LEVEL: 'new' } });
  await until(async () => (await agent.get('/readyz')).ok);
  expect(JSON.parse(textOf('web.json'))).toEqual({ LEVEL: 'new' });

  expect(await agent.stop()).toBe(0);
  expect(agent.output).not.toContain('second line');
});

test.each<[string, (consumer: Consumer) => Promise<unknown>]>([
  ['grant', ({ grant }) => client.access.change([{ revoke: grant }])],
  ['right-to-reveal', ({ grant }) => client.access.change([{ revoke: grant }, { give: { ...grant, role: 'viewer' } }])],
  ['identity', ({ grant: { subject } }) => client.identities.limitIdentity({ subject, blocked: true, issuedAfter: null })],
  ['token', ({ tokenId }) => client.identities.deleteToken(tokenId)],
])('an agent that loses its %s serves nothing, and removes file and cache', async (name, revoke) => {
  const consumer = await addConsumer(cluster, name);
  const agent = await readyAgent(consumer);
  await revoke(consumer);
  await until(() => !existsSync(pathOf(`${name}.json`)) && cacheFiles(name).length === 0);
  expect([(await agent.get()).status, (await agent.get('/readyz')).status]).toEqual([403, 503]);
});

test('the agent serves the part of a prefix that it may reveal, also after its rights changed while it was off', async () => {
  const { spawn, grant } = await addConsumer(cluster, 'site/a');
  await addConsumer(cluster, 'site/b');
  const other = { ...grant, environments: 'site/b' };
  await client.access.change([{ give: { ...grant, role: 'viewer', environments: 'site/' } }]);
  const flags = ['--listen=127.0.0.1:0', '--no-password', '--cache-dir=site-cache', '--cache-key-file=cache.key'];
  const start = (prefix: string): Program => spawn(['agent', prefix, ...flags]);
  let agent = start('site/');
  const expectStatuses = (statuses: string): Promise<unknown> =>
    until(async () => {
      const [, url] = await agent.waitFor(listening);
      const status = async (name: string): Promise<number> =>
        (await fetch(`${url}/v1/environments/site/${name}`, { headers: { 'X-Env-Cli-Agent': 'true' } })).status;
      return `${await status('a')} ${await status('b')}` === statuses;
    });
  await expectStatuses('200 404');
  await client.access.change([{ give: other }]);
  await expectStatuses('200 200');
  expect(await agent.stop()).toBe(0);
  await client.access.change([{ revoke: grant }]);
  agent = start('site/');
  await expectStatuses('404 200');
  await client.access.change([{ revoke: other }]);
  await expectStatuses('403 403');
  await until(() => readdirSync(pathOf('site-cache')).length === 0);
  const invalid = start('Site/');
  expect([await invalid.exited, invalid.output]).toEqual([1, expect.stringContaining('cannot follow "Site/"')]);
});

test('an agent whose token file was replaced keeps serving a prefix when the old token is deleted', async () => {
  const { user, spawn, tokenId } = await addConsumer(cluster, 'rotated/a');
  writeIn(folder, 'token', user.env['ENV_CLI_TOKEN']!);
  const agent = spawn('agent rotated/ --listen=127.0.0.1:0 --no-password --token-file=token');
  await agent.waitFor('serving 1');
  writeIn(folder, 'token', (await client.identities.createToken('rotated/a')).token);
  await client.identities.deleteToken(tokenId);
  await client.environments.delete('rotated/a');
  await agent.waitFor('serving 0');
  expect(agent.output.split('serving 1')[1]).not.toContain('not served');
});

test('the agent names the invalid one of several environments', async () => {
  const { spawn } = await addConsumer(cluster, 'valid');
  const agent = spawn('agent valid Not-Valid --listen=127.0.0.1:0 --no-password');
  expect(await agent.exited).toBe(1);
  expect(agent.output).toMatch(/cannot follow "Not-Valid": .*must be segments/);
});

test('--once writes all files or none, and removes those of a deleted environment', async () => {
  const consumer = await addConsumer(cluster, 'job');
  const unfit = spawnAgent(consumer, '--once', '--file=env-file:job.list');
  expect([await unfit.exited, textOf('job.json')]).toEqual([1, '']);
  expect(unfit.output).toContain('KEY cannot be written');
  expect(await spawnAgent(consumer, '--once').exited).toBe(0);
  expect([JSON.parse(textOf('job.json')), cacheFiles('job').length]).toEqual([{ KEY: secret, LEVEL: 'info' }, 1]);
  await client.environments.delete('job');
  expect([await spawnAgent(consumer, '--once').exited, textOf('job.json'), cacheFiles('job')]).toEqual([3, '', []]);
});

test('--once keeps a file that no agent wrote if the name is mistyped, and says so', async () => {
  const { spawn, grant } = await addConsumer(cluster, 'prod');
  await client.access.change([{ give: { ...grant, environments: 'prdo' } }]);
  writeIn(folder, '.env', 'DB_URL=postgres://db\n');
  const agents = ['prdo', 'denied'].map((name) => spawn(['agent', name, '--once', '--file=.env']));
  expect([await Promise.all(agents.map(({ exited }) => exited)), textOf('.env')]).toEqual([[3, 1], 'DB_URL=postgres://db\n']);
  expect(agents[0]!.output).toContain('.env: not removed');
});

test.each<[string, (consumer: Consumer) => Promise<unknown>]>([
  [
    'history',
    ({ grant }) =>
      client.environments.delete(grant.environments).then(() => rmSync(pathOf('history-cache'), { recursive: true })),
  ],
  ['cache', ({ grant }) => client.access.change([{ revoke: grant }])],
])('--once recognizes a file of an earlier version, which has no record, by the %s and removes it', async (name, withdraw) => {
  const consumer = await addConsumer(cluster, name);
  await spawnAgent(consumer, '--once').exited;
  rmSync(pathOf(`.${name}.json.env-cli`));
  await withdraw(consumer);
  const agent = spawnAgent(consumer, '--once');
  await agent.exited;
  expect([existsSync(pathOf(`${name}.json`)), agent.output]).toEqual([false, expect.stringContaining(`${name}.json: removed`)]);
});

test('--once keeps and names the file of a user, but not that of an earlier version, which has no record', async () => {
  const consumer = await addConsumer(cluster, 'own');
  writeIn(folder, 'own.json', '{"MINE": "1"}');
  const first = spawnAgent(consumer, '--once');
  await first.exited;
  expect(textOf(/kept in .*(\.own\.json\S+)\. /.exec(first.output)![1]!)).toBe('{"MINE": "1"}');
  rmSync(pathOf('.own.json.env-cli'));
  await client.environments.set('own', { LEVEL: 'debug' });
  const second = spawnAgent(consumer, '--once');
  await second.exited;
  expect([textOf('own.json'), second.output]).toEqual([expect.stringContaining('debug'), expect.not.stringContaining('kept')]);
});

test('SIGHUP makes the agent read its password again, and its log names values that readers misread', async () => {
  writeIn(folder, 'password', 'first-0123456789');
  const consumer = await addConsumer(cluster, 'hup');
  await client.environments.set('hup', { KEY: 'otter$river' });
  const agent = spawnAgent(consumer, '--listen=127.0.0.1:0', '--password-file=password', '--file=hup.env');
  await agent.waitFor('serving');
  expect(agent.output).toMatch(/hup\.env: Next\.js.* would misread KEY /);
  const url = `${listening.exec(agent.output)![1]}/v1/environments/hup`;
  const status = async (password: string): Promise<number> =>
    (await fetch(url, { headers: { 'X-Env-Cli-Agent': password } })).status;
  writeIn(folder, 'password', 'second-0123456789');
  agent.process.kill('SIGHUP');
  await agent.waitFor('SIGHUP');
  expect([await status('first-0123456789'), await status('second-0123456789')]).toEqual([403, 200]);
});

test('the agent serves during an outage up to --max-age, starts from its cache after kill -9, and then catches up', async () => {
  const consumer = await addConsumer(cluster, 'api');
  const [first, strict] = await Promise.all([
    readyAgent(consumer),
    addConsumer(cluster, 'strict').then((other) => readyAgent(other, '--max-age=1ms')),
    consumer.spawn('agent api --once --file=systemd:old.env').exited,
  ]);
  await processes.end(1);
  await until(async () => (await strict.get()).status === 503);
  expect(await (await first.get()).json()).toEqual({ KEY: secret, LEVEL: 'info' });
  await first.stop('SIGKILL');
  rmSync(pathOf('api.json'));
  expect(textOf(join('api-cache', cacheFiles('api')[0]!))).not.toContain('second line');

  const second = await readyAgent(consumer);
  expect((await second.get()).headers.get('x-env-cli-source')).toBe('cache');
  expect(JSON.parse(textOf('api.json'))).toEqual({ KEY: secret, LEVEL: 'info' });
  await until(() => !existsSync(pathOf('strict.json')));

  writeIn(folder, 'mine.env', 'LEVEL=mine');
  const files = ['--file=systemd:mine.env', '--file=systemd:old.env', '--max-age=1ms'];
  consumer.spawn(['agent', 'api', '--no-listen', ...files]);
  await until(() => !existsSync(pathOf('old.env')));
  expect(textOf('mine.env')).toBe('LEVEL=mine');

  await processes.startStopped();
  await client.environments.set('api', { LEVEL: 'debug' });
  await until(() => textOf('api.json').includes('debug'));
  expect((await second.get()).headers.get('x-env-cli-source')).toBe('cluster');
  expect(second.output).not.toContain('undefined');
});
