import { execFile } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { bundledMember, LocalCluster } from '../support/cluster.ts';

const execute = promisify(execFile);
let cluster: LocalCluster;

beforeAll(async () => {
  cluster = await LocalCluster.start({ memberCount: 1 });
});
afterAll(() => cluster.close());

async function cli(...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await execute(process.execPath, [
    'apps/cli/bin/env-cli.js',
    ...args,
    '-e',
    cluster.addresses,
    '--timeout',
    '1m',
  ]);
  return stdout + stderr;
}

async function whileStopped(work: () => unknown): Promise<void> {
  await cluster.end(1, 'SIGTERM');
  await work();
  cluster.startMember(1);
  await cluster.ready();
}

test('the original cluster has an alarm after a restored one wrote to its target, and takes the target back', async () => {
  const { dataDir, peerAddress } = cluster.member(1);
  const [backup, target] = [join(cluster.directory, 'backup'), join(cluster.directory, 'target')];
  const set = (name: string, value: string) => cli('set', name, `K=${value}`, '--create', '--wait', 'mirrored');
  const pathOf = (name: string): string => join(target, `${name}.env`);
  await cli('mirror', 'create', 'files', '--file', target, '--drift', 'report', '--delete-brake', '100');
  for (const name of ['app', 'gone']) await set(name, 'old');
  await cli('backup', backup);
  await cli('delete', 'gone');
  for (const name of ['app', 'added']) await set(name, 'new');

  await whileStopped(() => {
    renameSync(dataDir, `${dataDir}-original`);
    return execute(process.execPath, [
      bundledMember,
      'restore',
      `--from=${backup}`,
      '--member-id=1',
      `--data-dir=${dataDir}`,
      `--members=1=${peerAddress}`,
    ]);
  });
  await cli('cloud', 'sync', 'push', '--overwrite');
  await until(() => !existsSync(pathOf('added')), 60_000);
  await whileStopped(() => {
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}-original`, dataDir);
  });

  await expect(set('app', 'newer')).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining('mirror take-back files') });
  expect(readFileSync(pathOf('app'), 'utf8')).toContain('old');
  expect(await cli('cluster', 'alarms')).toContain('mirror-fenced');

  await cli('mirror', 'take-back', 'files');
  await cli('mirror', 'wait');
  expect(readFileSync(pathOf('app'), 'utf8')).toContain('newer');
  expect(readFileSync(pathOf('added'), 'utf8')).toContain('new');
  await until(() => !existsSync(pathOf('gone')), 60_000);
  expect(await cli('cluster', 'alarms')).toContain('No alarm is active');
}, 300_000);
