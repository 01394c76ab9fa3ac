import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { User, userAt } from '../kit/user.ts';
import { LocalFederation } from './federation.ts';

const waitMs = 180_000;
let federation: LocalFederation;
let target: string;

const adminIn = (region: string): User => userAt(federation.cluster(region).addresses, { ENV_CLI_TIMEOUT: '2m' });
const cli = (region: string, ...words: readonly string[]): Promise<string> => adminIn(region).output(words);

/** Uses a new session, because the SDK cannot repeat an interrupted write in one that is older than a move. */
async function set(region: string, name: string, value: string): Promise<void> {
  const { environments } = await federation.connect(region);
  await environments.set(`shop/${name}`, { KEY: { value, secret: true } }, { createIfAbsent: true });
}

async function delivered(region: string): Promise<void> {
  expect(await federation.client(region).mirrors.wait({ timeoutMs: waitMs })).toMatchObject({ behind: [], stuck: [] });
}

const pathOf = (name: string, directory = target): string => join(directory, 'shop', `${name}.json`);
const valueOf = (name: string, directory = target): string =>
  (JSON.parse(readFileSync(pathOf(name, directory), 'utf8')) as { KEY: string }).KEY;

beforeAll(async () => {
  federation = await LocalFederation.start({ regions: ['eu', 'us'] });
  target = join(federation.directory, 'target');
  for (const name of ['changed', 'deleted', 'same']) await set('eu', name, 'first');
  await federation.client('eu').regions.setPlacement('shop/');
  await federation.settled('shop/', 'eu');
}, 600_000);
afterAll(() => federation?.close());

test('of the mirrors that follow a home, only that of the home writes, and a mirror of copies writes at a copy', async () => {
  const flags = ['--format', 'json', '--prefix', 'shop/', '--drift', 'import'];
  const create = ['mirror', 'create', 'files', '--file', target, '--follow-home', ...flags];
  expect(await cli('us', ...create)).toMatch(/when this region is the home. Run the same command in each region/);
  await cli('us', 'mirror', 'create', 'near', '--file', `${target}-us`, '--copies', ...flags);
  await delivered('us');
  expect([existsSync(pathOf('same')), valueOf('same', `${target}-us`)]).toEqual([false, 'first']);
  expect(await cli('us', 'mirror', 'list')).toMatch(/follow-home\s+standby/);
  expect((await federation.client('us').mirrors.plan('files')).items).toEqual([]);
  await expect(federation.client('us').clouds.import({ mirror: 'near' }, 'shop/same')).rejects.toMatchObject({
    reason: 'NOT_HOME',
  });

  await cli('eu', ...create);
  await delivered('eu');
  expect(valueOf('same')).toBe('first');
  expect((await federation.client('eu').clouds.get({ mirror: 'files' }, 'shop/same')).environment.owner).toBe('mirror');
}, 600_000);

test('after a planned move, the new home delivers the pending changes and deletions, and imports no earlier value', async () => {
  const eu = federation.client('eu');
  await eu.mirrors.pause('files');
  await set('eu', 'changed', 'second');
  await eu.environments.delete('shop/deleted');
  await eu.regions.movePlacement('shop/', 'us');
  await eu.mirrors.resume('files');

  await Promise.all([delivered('us'), delivered('eu'), until(() => !existsSync(pathOf('deleted')), waitMs)]);
  expect([valueOf('changed'), valueOf('same')]).toEqual(['second', 'first']);
}, 600_000);

test('the command line reports a mirror that a move has stopped, until it delivers the copy', async () => {
  const directory = `${target}-plain`;
  const rotate = (region: string, value: string) =>
    adminIn(region).attempt(`set p/a --secret KEY=${value} --create --wait mirrored`);
  await federation.client('eu').regions.setPlacement('p/');
  await federation.settled('p/', 'eu');
  await cli('eu', 'mirror', 'create', 'plain', '--file', directory, '--format', 'dotenv', '--prefix', 'p/');
  expect(await rotate('eu', 'one')).toMatchObject({ exitCode: 0 });
  expect(await cli('eu', 'placement', 'move', 'p/', '--to', 'us')).toMatch(/have stopped.*: plain\./);
  const failure = { exitCode: 1, stderr: expect.stringContaining('env-cli mirror update plain --copies') };
  for (const region of ['eu', 'us']) expect(await rotate(region, region)).toMatchObject(failure);
  expect(await adminIn('eu').attempt('mirror wait plain')).toMatchObject(failure);
  expect(await cli('eu', 'mirror', 'list')).toContain('1 abandoned');
  expect(await cli('eu', 'mirror', 'status', 'plain')).toContain('1 environment abandoned');
  expect(await cli('eu', 'cluster', 'alarms')).toContain('mirror-abandoned');
  await cli('eu', 'mirror', 'update', 'plain', '--copies');
  expect(await rotate('eu', 'two')).toMatchObject({ exitCode: 0 });
  expect(readFileSync(join(directory, 'p/a.env'), 'utf8')).toContain('two');
  await cli('eu', 'mirror', 'delete', 'plain', '--yes', '--abandon');
}, 600_000);

test('after a forced move, the earlier home cannot overwrite the target, and delivers again when the home returns', async () => {
  federation.cut('us');
  await set('us', 'changed', 'lost');
  await delivered('us');
  expect(valueOf('changed')).toBe('lost');
  await federation.client('eu').regions.movePlacement('shop/', 'eu', { force: 'us is lost' });
  await delivered('eu');
  await set('us', 'same', 'late');
  await until(() => federation.cluster('us').member(1).log.includes('a later home wrote'), waitMs);
  expect([valueOf('changed'), valueOf('same')]).toEqual(['second', 'first']);

  federation.heal();
  await federation.settled('shop/', 'eu');
  await federation.client('eu').regions.movePlacement('shop/', 'us');
  await set('us', 'changed', 'third');
  await delivered('us');
  expect([valueOf('changed'), valueOf('same')]).toEqual(['third', 'first']);
  expect(federation.faults()).toEqual([]);
}, 600_000);
