import { X509Certificate } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';

import { jurisdictionsOf } from '@env-cli/certificates';
import { connect } from '@env-cli/client';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import type { Io } from '../../../apps/cli/src/output/io.ts';
import { run, type RunResult } from '../../../apps/cli/src/testing/run-program.ts';
import { type JoiningJob, pendingJoin } from '../../../apps/cli/src/programs/machines/init/pending-join.ts';
import { regionIn } from '../../../apps/cli/src/programs/machines/init/region-plan.ts';
import { ClusterFolder } from '../../../apps/cli/src/cluster-folder/cluster-folder.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';

// The tests continue with the state of the previous ones.
const names = ['eu', 'us', 'ap'];
const regions = await TestRegions.separate(names);
const clients = new Map(
  await Promise.all(names.map(async (name) => [name, await connect(regions.get(name).server.address)] as const)),
);
const home = mkdtempSync(join(tmpdir(), 'env-cli-regions-'));
const messages = new Map<string, string>();

const folderOf = (name: string): ClusterFolder => ClusterFolder.open(join(home, name));
const joined = async (): Promise<string[]> =>
  (await clients.get('eu')!.regions.list()).regions.map(({ name }) => name).toSorted();

function init(name: string, line: string): Promise<RunResult> {
  const words = line.split(' ').map((word) => word.replace('~', home));
  return run(['cluster', 'init', name, '--admin=alice', `--directory=${join(home, name)}`, ...words], { env: { HOME: home } });
}

function jobOf(own: ClusterFolder, killedAt?: string): JoiningJob {
  return {
    folder: own,
    invocation: { io: { stderr: new PassThrough().resume() } as unknown as Io },
    step: (line) =>
      killedAt !== undefined && line.startsWith(killedAt) ? Promise.reject(new Error('killed')) : Promise.resolve(),
    client: ({ folder = own } = {}) => Promise.resolve(clients.get(regionIn(folder))!),
  };
}

async function apply(name: string, killedAt?: string): Promise<void> {
  const pending = await pendingJoin(jobOf(folderOf(name), killedAt));
  folderOf(name).write({ 'member-1/new-cluster': null });
  await pending?.run();
}

beforeAll(async () => {
  const lines = {
    eu: '--region eu --jurisdiction eu,de --region-principals us=alice',
    us: '--region us --federation ~/eu',
    ap: '--region ap --federation ~/eu',
    plain: '--for 1d',
  };
  for (const [name, line] of Object.entries(lines))
    messages.set(name, (await init(name, `--machines ${name}.test ${line}`)).stderr);
});
afterAll(async () => {
  for (const client of clients.values()) await client.close();
  await regions.close();
  rmSync(home, { recursive: true });
});

test('one CA signs all regions, and only the folder of the first one has its key', () => {
  const { certificate, key } = folderOf('eu').credential('federation-ca');
  const found = names.map(folderOf).map((folder) => {
    const own = folder.read('member-1/region.pem');
    expect(new X509Certificate(own).verify(new X509Certificate(certificate).publicKey)).toBe(true);
    const files = ['certs', 'member-1'].flatMap((directory) => folder.list(directory).map((file) => `${directory}/${file}`));
    return [...jurisdictionsOf(own), ...files.filter((file) => folder.read(file) === key)];
  });
  expect(found).toEqual([['eu', 'de', 'certs/federation-ca-key.pem'], [], []]);
});

test('cluster init warns if the first region accepts no caller of the new one', () => {
  expect(messages.get('us')).not.toContain('Warning');
  expect(messages.get('ap')).toContain('Add "ap=alice" to region_principals');
});

test.each([
  ['--machines a --region ch --federation ~/missing', 'does not exist'],
  ['--machines a --region ch --federation ~/plain', 'is not a region'],
  ['--machines a --region ch --federation ~/us', 'the folder of the first region'],
  ['--machines a --region eu --federation ~/eu', 'is the region eu'],
  ['--machines eu.test --region ch --federation ~/eu', 'is a machine of the region eu'],
])('cluster init %s writes nothing', async (line, message) => {
  expect((await init('ch', line)).stderr).toContain(message);
  expect(existsSync(join(home, 'ch'))).toBe(false);
});

test.each(['../missing', '../plain', '.'])('a join through the folder %s is refused', async (path) => {
  const job = jobOf(folderOf('us').with({ 'join-federation': path }));
  await expect(pendingJoin(job)).rejects.toThrow('is not the folder of another region');
});

test('an interrupted join continues, and a finished one is not repeated', async () => {
  for (const step of ['Adding', 'Deleting']) await expect(apply('us', step)).rejects.toThrow('killed');
  await apply('us');
  expect([await joined(), await pendingJoin(jobOf(folderOf('us')))]).toEqual([['eu', 'us'], null]);
});

test('a second cluster with the name of a region is refused before its installation', async () => {
  await init('second', '--machines a --region us --federation ~/eu');
  await expect(pendingJoin(jobOf(folderOf('second')))).rejects.toThrow('already has a region us');
});

test('an interrupted join does not undo a removal that the region has missed', async () => {
  await expect(apply('ap', 'Deleting')).rejects.toThrow('killed');
  expect(await joined()).toEqual(['ap', 'eu', 'us']);
  regions.cut('ap');
  await clients.get('eu')!.regions.remove('ap');
  regions.heal();
  await apply('ap');
  expect([await joined(), folderOf('ap').has('join-federation')]).toEqual([['eu', 'us'], false]);
});
