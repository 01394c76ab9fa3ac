import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Client, MirrorDefinition, MirrorForecast } from '@env-cli/client';
import { encodeState, stateLabel } from '@env-cli/rotation';
import { expect, test } from '@jest/globals';

import { environmentYaml } from '../../operator/gitops/manifests.ts';
import type { User } from '../../kit/user.ts';
import { secret, usePaymentsTeam } from './payments-team.ts';

const { root, dev, lea, leo, robot, folder, valueOf } = await usePaymentsTeam();

/** Lea maintains `hr/`, and Leo `blog/`. Both can use all folders below this one. */
const targets = join(folder, 'targets');
const clients = { lea: await lea.client(), leo: await leo.client() };
await root.runAll(
  `access grant lea maintainer hr/ --target file${targets}/`,
  `access grant leo maintainer blog/ --target file${targets}/`,
);
await lea.run(`create hr/prod --secret KEY=${secret}`);
await leo.run('create blog/web A=1');

const definitionOf = (name: string, place: string, prefix: string, omittedPrefix = ''): MirrorDefinition => ({
  name,
  prefix,
  target: { provider: 'file', directory: join(targets, place), format: 'dotenv' },
  deleteBrakePercent: 100,
  adoption: { omittedPrefix },
});

async function remove(user: User, name: string, flag: '--abandon' | '--release'): Promise<void> {
  await user.attempt(`mirror delete ${name} ${flag} --yes`);
  expect(await root.output('mirror list')).not.toContain(`${name} `);
}

/** Lea abandons a mirror that has delivered `hr/prod`. Its folder has the same name. */
async function abandon(name: string, omittedPrefix = ''): Promise<void> {
  await clients.lea.mirrors.create(definitionOf(name, name, 'hr/', omittedPrefix));
  await lea.run(`mirror wait ${name}`);
  await remove(lea, name, '--abandon');
}

async function forecastOf(user: keyof typeof clients, definition: MirrorDefinition): Promise<MirrorForecast> {
  let last: MirrorForecast | undefined;
  for await (last of clients[user].mirrors.forecast({ kind: 'create', definition }));
  return last!;
}

async function expectHidden(command: string): Promise<void> {
  expect((await leo.attempt(`${command} --reveal`)).stderr).toContain('contains data of a mirror');
}

test('a mirror with the name of a former one neither deletes, plans nor releases the files of another team', async () => {
  await abandon('first');
  const place = join(targets, 'first');
  const definition = definitionOf('first', 'first', 'blog/');
  expect(await forecastOf('leo', definition)).toMatchObject({ objects: { create: 1, delete: 0 } });
  await clients.leo.mirrors.create(definition);
  await leo.run('cloud sync push --mirrors first');
  expect(await leo.output('mirror plan first hr/prod')).not.toContain('hr/prod.env');
  await remove(leo, 'first', '--release');
  await expectHidden(`cloud get hr/prod --file ${place}`);
  expect(readFileSync(join(place, 'hr/prod.env'), 'utf8')).toContain(secret);
});

test('a list at the place of an abandoned mirror has only the environments that the caller may list, on each page', async () => {
  await abandon('listed');
  await clients.leo.mirrors.create(definitionOf('beside', 'listed', 'blog/'));
  await leo.run('mirror wait beside');
  await remove(leo, 'beside', '--abandon');
  const place = { target: definitionOf('listed', 'listed', '').target };
  const namesFor = async (client: Client): Promise<string[]> => {
    const names: string[] = [];
    for await (const { name } of client.clouds.list(place, { pageSize: 1, maxAgeMs: 60_000 })) names.push(name);
    return names;
  };
  expect(await namesFor(await root.client())).toEqual(['blog/web', 'hr/prod']);
  expect([await namesFor(clients.lea), await namesFor(clients.leo)]).toEqual([['hr/prod'], ['blog/web']]);
  expect(await leo.output(`cloud list --file ${join(targets, 'listed')} --format json`)).not.toContain('hr/');
});

test('a mirror with the name of a former one withdraws the files that its owner can reveal', async () => {
  await abandon('second');
  await clients.lea.mirrors.create(definitionOf('second', 'second', 'hr/other/'));
  await lea.run('cloud sync push --mirrors second');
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
    await leo.run(`set blog/${former}/${stored} --create --secret KEY=${guess}`);
    forecasts.push(await forecastOf('leo', definition));
  }
  expect(forecasts[1]).toEqual(forecasts[0]);

  await leo.run(`set blog/${former}/${stored} KEY=mine`);
  await clients.leo.mirrors.create(definition);
  expect((await leo.attempt(`mirror wait ${name}`)).exitCode).toBe(1);
  await expectHidden(`cloud get blog/${former}/${stored} --mirror ${name}`);
  await remove(leo, name, '--release');
  await expectHidden(`cloud get ${stored} --file ${join(targets, former)}`);

  await clients.lea.mirrors.create(definitionOf(name, former, 'hr/', omitted));
  await lea.run(`mirror wait ${name}`);
  expect(await lea.output(`cloud get hr/prod --mirror ${name} --reveal`)).toContain(secret);
});

test('a revision that has changed the environments of two teams gives neither the objects of the other', async () => {
  await root.run('create shared/base REGION=eu');
  await root.run('link grant shared/base hr/');
  await root.run('link grant shared/base blog/');
  await root.run(`create hr/both/web --parents shared/base --secret KEY=${secret}`);
  await root.run('create blog/both/web --parents shared/base');
  await clients.lea.mirrors.create(definitionOf('both', 'both', 'hr/both/', 'hr/both/'));
  await root.run('set shared/base REGION=us --atomic');
  await lea.run('mirror wait both');
  await remove(lea, 'both', '--abandon');

  await clients.leo.mirrors.create(definitionOf('both', 'both', 'blog/both/', 'blog/both/'));
  expect((await leo.attempt('mirror wait both')).exitCode).toBe(1);
  await expectHidden('cloud get blog/both/web --mirror both');
  await remove(leo, 'both', '--release');
  expect(readFileSync(join(targets, 'both/web.env'), 'utf8')).toContain(secret);
});

/** Writes a state that names KEY of an environment. After 100 changes, the history of that environment cannot show that no rotation writes it. */
async function writeState(user: User, name: string, environment: string): Promise<void> {
  const { environments } = clients.lea;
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
  await user.run('import - --format jsonl --create --no-secret', { stdin: line });
}

const importLine = (name: string, KEY: string): Promise<string> =>
  root.output('import - --format jsonl', { stdin: JSON.stringify({ name, variables: { KEY } }) });

test('the state of a rotation does not stop an import if its author cannot write the environment', async () => {
  await root.run('create hr/api --secret KEY=old');
  await writeState(leo, 'blog/state', 'hr/api');
  await root.run('set blog/state NOTE=seen');
  await importLine('hr/api', 'line');
  const afterLine = await valueOf('hr/api', 'KEY');
  await root.run('import - hr/api', { stdin: 'KEY=file' });
  expect([afterLine, await valueOf('hr/api', 'KEY')]).toEqual(['line', 'file']);
});

test('the state of a rotation stops an import if its author can write the environment, and the message names the state', async () => {
  await root.run('create hr/db --secret KEY=old');
  await writeState(lea, 'hr/state', 'hr/db');
  expect(await importLine('hr/db', 'line')).toMatch(/Not changed in hr\/db.*hr\/state/);
  expect(await root.output('import - hr/db', { stdin: 'KEY=file' })).toMatch(/Not changed in hr\/db.*'env-cli get hr\/state'/);
  expect(await valueOf('hr/db', 'KEY')).toBe('old');
});

test('the state of a rotation counts without a direct grant if its author has written the variable', async () => {
  await root.run('access grant robot editor hr/');
  await robot.run('create hr/queue --secret KEY=old');
  await writeState(robot, 'hr/queue-state', 'hr/queue');
  await root.run('access revoke robot editor hr/');
  await importLine('hr/queue', 'line');
  await root.run('import - hr/queue', { stdin: 'KEY=file' });
  expect(await valueOf('hr/queue', 'KEY')).toBe('old');
});

test('prune leaves out and names an environment that another team has put into its set', async () => {
  const [kept = '', ...others] = ['a', 'b', 'c'].map((name) => environmentYaml(`hr/set/${name}`, {}));
  const prune = '-f - --set hr --prune';
  await lea.run(`apply ${prune}`, { stdin: kept + others.join('') });
  await root.run('access grant lea viewer blog/labelled/');
  await root.run('access grant dev viewer hr/set/');
  for (const name of ['a', 'b']) await leo.run(`create blog/labelled/${name} --label apply/set=hr`);
  // A reviewer can delete nothing, and must see what the pipeline would delete.
  expect((await dev.attempt(`diff ${prune}`, { stdin: kept })).stdout).toMatch(/hr\/set\/b +delete/);
  expect((await lea.attempt(`apply ${prune}`, { stdin: kept })).stderr).toContain('2 of 3 environments');
  const stdin = kept + others[0];
  expect(await lea.output(`apply ${prune}`, { stdin })).toMatch(/blog\/labelled\/a is not pruned[^]*Applied/);
  expect(await lea.output(`diff ${prune}`, { stdin })).toContain('already matches');
  expect(await root.output('list --selector apply/set=hr --names')).toBe(
    'blog/labelled/a\nblog/labelled/b\nhr/set/a\nhr/set/b\n',
  );
});

test('delete --expired leaves out and names the environments of another team', async () => {
  await root.run('access grant lea viewer blog/timed/');
  await lea.run('create hr/timed --label expiry/time=20200101T000000Z');
  await leo.run('create blog/timed/past --label expiry/time=20200101T000000Z');
  await leo.run('create blog/timed/wrong --label expiry/time=soon');
  const stays = 'stays: you have no right to delete it';
  expect(await lea.output('delete --expired / --yes')).toContain(
    `blog/timed/past ${stays}\nblog/timed/wrong ${stays}\nhr/timed was deleted\n`,
  );
  // A job that can delete nothing below its prefix has the wrong rights.
  expect((await lea.attempt('delete --expired blog/timed/ --yes')).exitCode).toBe(1);
});
