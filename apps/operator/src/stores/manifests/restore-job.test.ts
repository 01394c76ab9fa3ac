import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { exampleStore } from '../../testing/example-store.ts';
import { restoreJob } from './restore-job.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-restore-job-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Runs the script of the Job on a volume with these files. The server is a script that fails. */
function runJob(file: string, files: readonly string[]): SpawnSyncReturns<string> {
  const source = mkdtempSync(join(folder, 'source-'));
  mkdirSync(join(source, 'lost+found'));
  for (const name of files) writeFileSync(join(source, name), '');
  writeFileSync(join(folder, 'env-cli-server'), '#!/bin/sh\nexit 4\n', { mode: 0o700 });
  const store = exampleStore({ restoreFrom: { file } });
  const { template } = restoreJob(store, 4, store)['spec'] as { template: { spec: { containers: { command: string[] }[] } } };
  const [program, ...args] = template.spec.containers[0]!.command;
  const env = { PATH: `${folder}:${process.env['PATH']}`, STORE: 'main', FILE: file, SOURCE: source, DATA: join(folder, 'data') };
  return spawnSync(program!, args, { env, encoding: 'utf8' });
}

test.each([
  ['latest', ['monday.backup'], 'main.*.backup', 'monday.backup'],
  ['latest', [], 'main.*.backup', 'no files'],
  ['tuesday.backup', ['monday.backup'], 'tuesday.backup', 'monday.backup'],
])('a restore of %s from a volume with %j says that no file matches, and lists the files', (file, files, pattern, list) => {
  const { status, stderr } = runJob(file, files);
  expect([status, stderr.trim()]).toEqual([
    1,
    `No file matches ${pattern}. Set restoreFrom.file to the name of a backup. The volume contains: ${list}`,
  ]);
});

test.each([
  ['latest', 'aa'],
  ['main.3.bb.backup', 'bb'],
])('a restore of %s takes the newest file, which is of the cluster %s', (file, id) => {
  const newest = `main.3.${id}.backup`;
  const { status, stdout, stderr } = runJob(file, ['main.1.aa.backup', 'main.2.aa.backup', newest]);
  expect([status, stdout, stderr]).toEqual([4, `Restoring ${newest}\n`, '']);
});

test('a restore of latest does not choose between clusters, and names the newest file of both', () => {
  const { status, stdout, stderr } = runJob('latest', ['main.1.aa.backup', 'main.2.aa.backup', 'main.3.bb.backup']);
  expect([status, stdout, stderr]).toEqual([
    1,
    '',
    expect.stringMatching(/main.2.aa.backup or main.3.bb.backup.*several clusters/),
  ]);
});
