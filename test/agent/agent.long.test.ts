import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';

import { cliProgram, GuardedCluster, secret, waitMs, type Consumer, type Started } from './guarded-cluster.ts';

jest.setTimeout(3 * waitMs);
const world = new GuardedCluster();
const pathOf = (name: string): string => join(world.folder, name);
const textOf = (name: string): string => (existsSync(pathOf(name)) ? readFileSync(pathOf(name), 'utf8') : '');
const cacheFiles = (name: string): string[] =>
  existsSync(pathOf(`${name}-cache`)) ? readdirSync(pathOf(`${name}-cache`)).filter((file) => file.endsWith('.live')) : [];

function spawnAgent({ grant: { environments: name }, env }: Consumer, ...flags: readonly string[]): Started {
  const cache = [`--cache-dir=${name}-cache`, '--cache-key-file=cache.key'];
  return world.spawn([process.execPath, cliProgram, 'agent', name, `--file=${name}.json`, ...cache, ...flags], env);
}

async function readyAgent(
  consumer: Consumer,
  ...flags: readonly string[]
): Promise<Started & { get(path?: string): Promise<Response> }> {
  const started = spawnAgent(consumer, '--listen=127.0.0.1:0', ...flags);
  const url = (): string | undefined => /listening on (\S+)\n/.exec(started.output())?.[1];
  const name = consumer.grant.environments;
  const get = (path = `/v1/environments/${name}`): Promise<Response> =>
    fetch(`${url()}${path}`, { headers: { 'X-Env-Cli-Agent': 'true' } });
  await world.until(async () => url() !== undefined && (await get('/readyz')).ok && cacheFiles(name).length === 1);
  return { ...started, get };
}

beforeAll(async () => {
  writeFileSync(pathOf('cache.key'), randomBytes(32), { mode: 0o600 });
  await world.start();
});
afterEach(() => world.killClients());
afterAll(() => world.close());

test('the agent follows changes, a deletion and a new environment, and replaces its file by rename', async () => {
  const agent = await readyAgent(await world.consumerOf('web'));
  expect(await (await agent.get()).json()).toEqual({ KEY: secret, LEVEL: 'info' });
  const before = statSync(pathOf('web.json'));
  expect(before.mode & 0o777).toBe(0o600);
  await world.admin.environments.set('web', { LEVEL: 'debug' });
  await world.until(() => textOf('web.json').includes('debug'));
  expect(statSync(pathOf('web.json')).ino).not.toBe(before.ino);

  await world.admin.environments.delete('web');
  await world.until(() => !existsSync(pathOf('web.json')));
  expect((await agent.get()).status).toBe(404);
  await world.admin.environments.create('web', { variables: { LEVEL: 'new' } });
  await world.until(async () => (await agent.get('/readyz')).ok);
  expect(JSON.parse(textOf('web.json'))).toEqual({ LEVEL: 'new' });

  agent.process.kill('SIGTERM');
  expect(await agent.exited).toBe(0);
  expect(agent.output()).not.toContain('second line');
});

test.each<[string, (consumer: Consumer) => Promise<unknown>]>([
  ['grant', ({ grant }) => world.admin.access.change([{ revoke: grant }])],
  ['right-to-reveal', ({ grant }) => world.admin.access.change([{ revoke: grant }, { give: { ...grant, role: 'viewer' } }])],
  ['identity', ({ grant: { subject } }) => world.admin.identities.limitIdentity({ subject, blocked: true, issuedAfter: null })],
  ['token', ({ tokenId }) => world.admin.identities.deleteToken(tokenId)],
])('an agent that loses its %s serves nothing, and removes file and cache', async (name, revoke) => {
  const consumer = await world.consumerOf(name);
  const agent = await readyAgent(consumer);
  await revoke(consumer);
  await world.until(() => !existsSync(pathOf(`${name}.json`)) && cacheFiles(name).length === 0);
  expect([(await agent.get()).status, (await agent.get('/readyz')).status]).toEqual([403, 503]);
});

test('the agent serves the part of a prefix that it may reveal, also after its rights changed while it was off', async () => {
  const { env, grant } = await world.consumerOf('site/a');
  await world.consumerOf('site/b');
  const other = { ...grant, environments: 'site/b' };
  await world.admin.access.change([{ give: { ...grant, role: 'viewer', environments: 'site/' } }]);
  const flags = ['--listen=127.0.0.1:0', '--cache-dir=site-cache', '--cache-key-file=cache.key'];
  const start = (prefix: string): Started => world.spawn([process.execPath, cliProgram, 'agent', prefix, ...flags], env);
  let agent = start('site/');
  const expectStatuses = (statuses: string): Promise<void> =>
    world.until(async () => {
      const url = /listening on (\S+)\n/.exec(agent.output())?.[1];
      const status = async (name: string): Promise<number> =>
        (await fetch(`${url}/v1/environments/site/${name}`, { headers: { 'X-Env-Cli-Agent': 'true' } })).status;
      return url !== undefined && `${await status('a')} ${await status('b')}` === statuses;
    });
  await expectStatuses('200 404');
  await world.admin.access.change([{ give: other }]);
  await expectStatuses('200 200');
  agent.process.kill('SIGTERM');
  expect(await agent.exited).toBe(0);
  await world.admin.access.change([{ revoke: grant }]);
  agent = start('site/');
  await expectStatuses('404 200');
  await world.admin.access.change([{ revoke: other }]);
  await expectStatuses('403 403');
  await world.until(() => readdirSync(pathOf('site-cache')).length === 0);
  const invalid = start('Site/');
  expect([await invalid.exited, invalid.output()]).toEqual([1, expect.stringContaining('cannot follow "Site/"')]);
});

test('an agent whose token file was replaced keeps serving a prefix when the old token is deleted', async () => {
  const { env, tokenId } = await world.consumerOf('rotated/a');
  writeFileSync(pathOf('token'), env['ENV_CLI_TOKEN']!);
  const agent = world.spawn(
    [process.execPath, cliProgram, 'agent', 'rotated/', '--listen=127.0.0.1:0', '--token-file=token'],
    env,
  );
  await world.until(() => agent.output().includes('serving 1'));
  writeFileSync(pathOf('token'), (await world.admin.identities.createToken('rotated/a')).token);
  await world.admin.identities.deleteToken(tokenId);
  await world.admin.environments.delete('rotated/a');
  await world.until(() => agent.output().includes('serving 0'));
  expect(agent.output().split('serving 1')[1]).not.toContain('not served');
});

test('the agent names the invalid one of several environments', async () => {
  const { env } = await world.consumerOf('valid');
  const agent = world.spawn([process.execPath, cliProgram, 'agent', 'valid', 'Not-Valid', '--listen=127.0.0.1:0'], env);
  expect(await agent.exited).toBe(1);
  expect(agent.output()).toMatch(/cannot follow "Not-Valid": .*must be segments/);
});

test('--once writes all files or none, and removes those of a deleted environment', async () => {
  const consumer = await world.consumerOf('job');
  const unfit = spawnAgent(consumer, '--once', '--file=env-file:job.list');
  expect([await unfit.exited, textOf('job.json')]).toEqual([1, '']);
  expect(unfit.output()).toContain('KEY cannot be written');
  expect(await spawnAgent(consumer, '--once').exited).toBe(0);
  expect([JSON.parse(textOf('job.json')), cacheFiles('job').length]).toEqual([{ KEY: secret, LEVEL: 'info' }, 1]);
  await world.admin.environments.delete('job');
  expect([await spawnAgent(consumer, '--once').exited, textOf('job.json'), cacheFiles('job')]).toEqual([3, '', []]);
});

test('--once keeps a file that no agent wrote if the name is mistyped, and says so', async () => {
  const { env, grant } = await world.consumerOf('prod');
  await world.admin.access.change([{ give: { ...grant, environments: 'prdo' } }]);
  writeFileSync(pathOf('.env'), 'DB_URL=postgres://db\n', { mode: 0o600 });
  const agents = ['prdo', 'denied'].map((name) =>
    world.spawn([process.execPath, cliProgram, 'agent', name, '--once', '--file=.env'], env),
  );
  expect([await Promise.all(agents.map(({ exited }) => exited)), textOf('.env')]).toEqual([[3, 1], 'DB_URL=postgres://db\n']);
  expect(agents[0]!.output()).toContain('.env: not removed');
});

test.each<[string, (consumer: Consumer) => Promise<unknown>]>([
  [
    'history',
    ({ grant }) =>
      world.admin.environments.delete(grant.environments).then(() => rmSync(pathOf('history-cache'), { recursive: true })),
  ],
  ['cache', ({ grant }) => world.admin.access.change([{ revoke: grant }])],
])('--once recognizes a file of an earlier version, which has no record, by the %s and removes it', async (name, withdraw) => {
  const consumer = await world.consumerOf(name);
  await spawnAgent(consumer, '--once').exited;
  rmSync(pathOf(`.${name}.json.env-cli`));
  await withdraw(consumer);
  const agent = spawnAgent(consumer, '--once');
  await agent.exited;
  expect([existsSync(pathOf(`${name}.json`)), agent.output()]).toEqual([false, expect.stringContaining(`${name}.json: removed`)]);
});

test('--once keeps and names the file of a user, but not that of an earlier version, which has no record', async () => {
  const consumer = await world.consumerOf('own');
  writeFileSync(pathOf('own.json'), '{"MINE": "1"}', { mode: 0o600 });
  const first = spawnAgent(consumer, '--once');
  await first.exited;
  expect(textOf(/kept in .*(\.own\.json\S+)\. /.exec(first.output())![1]!)).toBe('{"MINE": "1"}');
  rmSync(pathOf('.own.json.env-cli'));
  await world.admin.environments.set('own', { LEVEL: 'debug' });
  const second = spawnAgent(consumer, '--once');
  await second.exited;
  expect([textOf('own.json'), second.output()]).toEqual([expect.stringContaining('debug'), expect.not.stringContaining('kept')]);
});

test('SIGHUP makes the agent read its password again, and its log names values that readers misread', async () => {
  writeFileSync(pathOf('password'), 'first-0123456789');
  const agent = spawnAgent(await world.consumerOf('hup'), '--listen=127.0.0.1:0', '--password-file=password', '--file=hup.env');
  await world.until(() => agent.output().includes('serving'));
  expect(agent.output()).toMatch(/hup\.env: Node\.js.* would misread KEY /);
  const url = `${/listening on (\S+)/.exec(agent.output())![1]}/v1/environments/hup`;
  const status = async (password: string): Promise<number> =>
    (await fetch(url, { headers: { 'X-Env-Cli-Agent': password } })).status;
  writeFileSync(pathOf('password'), 'second-0123456789');
  agent.process.kill('SIGHUP');
  await world.until(() => agent.output().includes('SIGHUP'));
  expect([await status('first-0123456789'), await status('second-0123456789')]).toEqual([403, 200]);
});

test('the agent serves during an outage up to --max-age, starts from its cache after kill -9, and then catches up', async () => {
  const consumer = await world.consumerOf('api');
  const [first, strict] = await Promise.all([
    readyAgent(consumer),
    world.consumerOf('strict').then((other) => readyAgent(other, '--max-age=1ms')),
    world.spawn([process.execPath, cliProgram, 'agent', 'api', '--once', '--file=old.env'], consumer.env).exited,
  ]);
  await world.cluster.end(1);
  await world.until(async () => (await strict.get()).status === 503);
  expect(await (await first.get()).json()).toEqual({ KEY: secret, LEVEL: 'info' });
  first.process.kill('SIGKILL');
  await first.exited;
  rmSync(pathOf('api.json'));
  expect(textOf(join('api-cache', cacheFiles('api')[0]!))).not.toContain('second line');

  const second = await readyAgent(consumer);
  expect((await second.get()).headers.get('x-env-cli-source')).toBe('cache');
  expect(JSON.parse(textOf('api.json'))).toEqual({ KEY: secret, LEVEL: 'info' });
  await world.until(() => !existsSync(pathOf('strict.json')));

  writeFileSync(pathOf('mine.env'), 'LEVEL=mine', { mode: 0o600 });
  const files = ['--file=mine.env', '--file=old.env', '--max-age=1ms'];
  world.spawn([process.execPath, cliProgram, 'agent', 'api', '--no-listen', ...files], consumer.env);
  await world.until(() => !existsSync(pathOf('old.env')));
  expect(textOf('mine.env')).toBe('LEVEL=mine');

  world.cluster.startMember(1);
  await world.cluster.ready();
  await world.admin.environments.set('api', { LEVEL: 'debug' });
  await world.until(() => textOf('api.json').includes('debug'));
  expect((await second.get()).headers.get('x-env-cli-source')).toBe('cluster');
  expect(second.output()).not.toContain('undefined');
});
