import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { type Client, connect, type MirrorDefinition, type MirrorForecast } from '@env-cli/client';
import { encodeState, stateLabel } from '@env-cli/rotation';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { environmentYaml } from '../gitops/manifests.ts';
import { attempt, cluster, folder, output, secret, useApprovalCluster, valueOf } from './approval-cluster.ts';

useApprovalCluster(1);

/** Lea maintains `hr/`, and Leo `blog/`. Both can use all folders below this one. */
const targets = join(folder, 'targets');
const clients = new Map<string, Client>();
const pem = (name: string): string => join(folder, 'certs', `${name}.pem`);

beforeAll(async () => {
  for (const [user, team] of Object.entries({ lea: 'hr', leo: 'blog' })) {
    await output('root', `access grant ${user} maintainer ${team}/ --target file${targets}/`);
    const tls = { caFile: pem('ca'), certFile: pem(`user-${user}`), keyFile: pem(`user-${user}-key`) };
    clients.set(user, await connect(cluster.addresses, { tls, timeoutMs: 30_000 }));
  }
  await output('lea', `create hr/prod --secret KEY=${secret}`);
  await output('leo', 'create blog/web A=1');
});
afterAll(() => Promise.all([...clients.values()].map((client) => client.close())));

const definitionOf = (name: string, place: string, prefix: string, omittedPrefix = ''): MirrorDefinition => ({
  name,
  prefix,
  target: { provider: 'file', directory: join(targets, place), format: 'dotenv' },
  deleteBrakePercent: 100,
  adoption: { omittedPrefix },
});

async function remove(user: string, name: string, flag: '--abandon' | '--release'): Promise<void> {
  await attempt(user, `mirror delete ${name} ${flag} --yes`);
  expect(await output('root', 'mirror list')).not.toContain(`${name} `);
}

/** Lea abandons a mirror that has delivered `hr/prod`. Its folder has the same name. */
async function abandon(name: string, omittedPrefix = ''): Promise<void> {
  await clients.get('lea')!.mirrors.create(definitionOf(name, name, 'hr/', omittedPrefix));
  await output('lea', `mirror wait ${name}`);
  await remove('lea', name, '--abandon');
}

async function forecastOf(user: string, definition: MirrorDefinition): Promise<MirrorForecast> {
  let last: MirrorForecast | undefined;
  for await (last of clients.get(user)!.mirrors.forecast({ kind: 'create', definition }));
  return last!;
}

async function expectHidden(command: string): Promise<void> {
  expect((await attempt('leo', `${command} --reveal`)).stderr).toContain('contains data of a mirror');
}

test('a mirror with the name of a former one neither deletes, plans nor releases the files of another team', async () => {
  await abandon('first');
  const place = join(targets, 'first');
  const definition = definitionOf('first', 'first', 'blog/');
  expect(await forecastOf('leo', definition)).toMatchObject({ objects: { create: 1, delete: 0 } });
  await clients.get('leo')!.mirrors.create(definition);
  await output('leo', 'cloud sync push --mirrors first');
  expect(await output('leo', 'mirror plan first hr/prod')).not.toContain('hr/prod.env');
  await remove('leo', 'first', '--release');
  await expectHidden(`cloud get hr/prod --file ${place}`);
  expect(readFileSync(join(place, 'hr/prod.env'), 'utf8')).toContain(secret);
});

test('a mirror with the name of a former one withdraws the files that its owner can reveal', async () => {
  await abandon('second');
  await clients.get('lea')!.mirrors.create(definitionOf('second', 'second', 'hr/other/'));
  await output('lea', 'cloud sync push --mirrors second');
  expect(existsSync(join(targets, 'second/hr/prod.env'))).toBe(false);
});

test.each([
  ['the same name', 'same', 'same', '', 'hr/prod'],
  ['another name', 'former', 'later', '', 'hr/prod'],
  ['the same name and an omitted folder', 'short', 'short', 'hr/', 'prod'],
  ['another name and an omitted folder', 'omitting', 'another', 'hr/', 'prod'],
])('a mirror that omits its folder gets nothing from a former mirror with %s', async (_, former, name, omitted, stored) => {
  await abandon(former, omitted);
  const definition = { ...definitionOf(name, former, `blog/${former}/`, `blog/${former}/`) };
  const forecasts = [];
  for (const guess of ['wrong', secret]) {
    await output('leo', `set blog/${former}/${stored} --create --secret KEY=${guess}`);
    forecasts.push(await forecastOf('leo', definition));
  }
  expect(forecasts[1]).toEqual(forecasts[0]);

  await output('leo', `set blog/${former}/${stored} KEY=mine`);
  await clients.get('leo')!.mirrors.create(definition);
  expect((await attempt('leo', `mirror wait ${name}`)).exitCode).toBe(1);
  await expectHidden(`cloud get blog/${former}/${stored} --mirror ${name}`);
  await remove('leo', name, '--release');
  await expectHidden(`cloud get ${stored} --file ${join(targets, former)}`);

  await clients.get('lea')!.mirrors.create(definitionOf(name, former, 'hr/', omitted));
  await output('lea', `mirror wait ${name}`);
  expect(await output('lea', `cloud get hr/prod --mirror ${name} --reveal`)).toContain(secret);
});

test('a revision that has changed the environments of two teams gives neither the objects of the other', async () => {
  await output('root', 'create shared/base REGION=eu');
  await output('root', 'link grant shared/base hr/');
  await output('root', 'link grant shared/base blog/');
  await output('root', `create hr/both/web --parents shared/base --secret KEY=${secret}`);
  await output('root', 'create blog/both/web --parents shared/base');
  await clients.get('lea')!.mirrors.create(definitionOf('both', 'both', 'hr/both/', 'hr/both/'));
  await output('root', 'set shared/base REGION=us --atomic');
  await output('lea', 'mirror wait both');
  await remove('lea', 'both', '--abandon');

  await clients.get('leo')!.mirrors.create(definitionOf('both', 'both', 'blog/both/', 'blog/both/'));
  expect((await attempt('leo', 'mirror wait both')).exitCode).toBe(1);
  await expectHidden('cloud get blog/both/web --mirror both');
  await remove('leo', 'both', '--release');
  expect(readFileSync(join(targets, 'both/web.env'), 'utf8')).toContain(secret);
});

/** Writes a state that names KEY of an environment. After 100 changes, the history of that environment cannot show that no rotation writes it. */
async function writeState(user: string, name: string, environment: string): Promise<void> {
  const { environments } = clients.get('lea')!;
  for (let count = 0; count <= 100; count++)
    await environments.write({ operations: [{ kind: 'set', environment, variables: { COUNT: String(count) } }] });
  const progress = {
    phase: 'idle',
    generation: 1,
    user: 'a',
    mode: 'scheduled',
    isRepair: false,
    digest: '',
    stop: null,
  } as const;
  const STATE = encodeState({
    environment,
    variables: ['USER', 'KEY'],
    received: [],
    sinceMs: 0,
    everyMs: 1,
    drainMs: 1,
    ...progress,
  });
  const line = JSON.stringify({ name, variables: { STATE }, labels: { [stateLabel]: 'true' } });
  await output(user, 'import - --format jsonl --create --no-secret', { stdin: line });
}

const importLine = (name: string, KEY: string): Promise<string> =>
  output('root', 'import - --format jsonl', { stdin: JSON.stringify({ name, variables: { KEY } }) });

test('the state of a rotation does not stop an import if its author cannot write the environment', async () => {
  await output('root', 'create hr/api --secret KEY=old');
  await writeState('leo', 'blog/state', 'hr/api');
  await output('root', 'set blog/state NOTE=seen');
  await importLine('hr/api', 'line');
  const afterLine = await valueOf('hr/api', 'KEY');
  await output('root', 'import - hr/api', { stdin: 'KEY=file' });
  expect([afterLine, await valueOf('hr/api', 'KEY')]).toEqual(['line', 'file']);
});

test('the state of a rotation stops an import if its author can write the environment, and the message names the state', async () => {
  await output('root', 'create hr/db --secret KEY=old');
  await writeState('lea', 'hr/state', 'hr/db');
  expect(await importLine('hr/db', 'line')).toMatch(/Not changed in hr\/db.*hr\/state/);
  expect(await output('root', 'import - hr/db', { stdin: 'KEY=file' })).toMatch(/Not changed in hr\/db.*'env-cli get hr\/state'/);
  expect(await valueOf('hr/db', 'KEY')).toBe('old');
});

test('the state of a rotation counts without a direct grant if its author has written the variable', async () => {
  await output('root', 'access grant robot editor hr/');
  await output('robot', 'create hr/queue --secret KEY=old');
  await writeState('robot', 'hr/queue-state', 'hr/queue');
  await output('root', 'access revoke robot editor hr/');
  await importLine('hr/queue', 'line');
  await output('root', 'import - hr/queue', { stdin: 'KEY=file' });
  expect(await valueOf('hr/queue', 'KEY')).toBe('old');
});

test('prune leaves out and names an environment that another team has put into its set', async () => {
  const [kept = '', ...others] = ['a', 'b', 'c'].map((name) => environmentYaml(`hr/set/${name}`, {}));
  const prune = '-f - --set hr --prune';
  await output('lea', `apply ${prune}`, { stdin: kept + others.join('') });
  await output('root', 'access grant lea viewer blog/labelled/');
  await output('root', 'access grant dev viewer hr/set/');
  for (const name of ['a', 'b']) await output('leo', `create blog/labelled/${name} --label apply/set=hr`);
  // A reviewer can delete nothing, and must see what the pipeline would delete.
  expect((await attempt('dev', `diff ${prune}`, { stdin: kept })).stdout).toMatch(/hr\/set\/b +delete/);
  expect((await attempt('lea', `apply ${prune}`, { stdin: kept })).stderr).toContain('2 of 3 environments');
  const stdin = kept + others[0];
  expect(await output('lea', `apply ${prune}`, { stdin })).toMatch(/blog\/labelled\/a is not pruned[^]*Applied/);
  expect(await output('lea', `diff ${prune}`, { stdin })).toContain('already matches');
  expect(await output('root', 'list --selector apply/set=hr --names')).toBe(
    'blog/labelled/a\nblog/labelled/b\nhr/set/a\nhr/set/b\n',
  );
});

test('delete --expired leaves out and names the environments of another team', async () => {
  await output('root', 'access grant lea viewer blog/timed/');
  await output('lea', 'create hr/timed --label expiry/time=20200101T000000Z');
  await output('leo', 'create blog/timed/past --label expiry/time=20200101T000000Z');
  await output('leo', 'create blog/timed/wrong --label expiry/time=soon');
  const stays = 'stays: you have no right to delete it';
  expect(await output('lea', 'delete --expired / --yes')).toContain(
    `blog/timed/past ${stays}\nblog/timed/wrong ${stays}\nhr/timed was deleted\n`,
  );
  // A job that can delete nothing below its prefix has the wrong rights.
  expect((await attempt('lea', 'delete --expired blog/timed/ --yes')).exitCode).toBe(1);
});
