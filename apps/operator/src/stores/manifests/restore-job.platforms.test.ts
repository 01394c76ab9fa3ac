import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { exampleStore } from '../../testing/example-store.ts';
import { backupJob } from './backup-job.ts';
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

test.each([
  ['a backup', null, true],
  ['a restore from a URL', { url: 's3://acme/prod' }, true],
  ['a restore from a member', { memberClaim: 'data-main-1-0' }, true],
  ['a restore from a file', { file: 'latest' }, false],
])(
  'with scratchVolume, the Job for %s gets a volume like that of a member if it copies the state',
  (_job, restoreFrom, hasClaim) => {
    const [storage, backup] = [
      { size: '50Gi', storageClassName: 'fast' },
      { ...exampleStore().spec.backup, scratchVolume: true },
    ];
    const store = exampleStore({ storage, backup, ...(restoreFrom && { restoreFrom }) });
    const job = restoreFrom ? restoreJob(store, 4, store) : backupJob(store, 'aa');
    const spec = { accessModes: ['ReadWriteOnce'], storageClassName: 'fast', resources: { requests: { storage: '50Gi' } } };
    const scratch = { name: 'scratch', ...(hasClaim ? { ephemeral: { volumeClaimTemplate: { spec } } } : { emptyDir: {} }) };
    expect(job).toHaveProperty('spec.template.spec.volumes', expect.arrayContaining([scratch]));
  },
);
