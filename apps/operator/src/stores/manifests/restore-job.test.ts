import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { exampleStore } from '../../testing/example-store.ts';
import { restoreJob } from './restore-job.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-restore-job-'));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  ['latest', ['monday.backup'], 'main.*.backup', 'monday.backup'],
  ['latest', [], 'main.*.backup', 'no files'],
  ['tuesday.backup', ['monday.backup'], 'tuesday.backup', 'monday.backup'],
])('a restore of %s from a volume with %j says that no file matches, and lists the files', (file, files, pattern, list) => {
  const source = mkdtempSync(join(folder, 'source-'));
  mkdirSync(join(source, 'lost+found'));
  for (const name of files) writeFileSync(join(source, name), '');
  const store = exampleStore({ restoreFrom: { file } });
  const { template } = restoreJob(store, 4, store)['spec'] as { template: { spec: { containers: { command: string[] }[] } } };
  const [program, ...args] = template.spec.containers[0]!.command;
  const env = { PATH: process.env['PATH'], STORE: 'main', FILE: file, SOURCE: source, DATA: join(folder, 'data') };
  const { status, stderr } = spawnSync(program!, args, { env, encoding: 'utf8' });
  expect([status, stderr.trim()]).toEqual([
    1,
    `No file matches ${pattern}. Set restoreFrom.file to the name of a backup. The volume contains: ${list}`,
  ]);
});
