import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';

import { temporaryPathOf, writePrivateFile } from './private-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-private-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('a write removes the copy that a killed write left, but no file of a user or of a running write', () => {
  const path = join(folder, 'master.key');
  const { pid: endedPid } = spawnSync(process.execPath, ['--version']);
  const kept = [`${path}.${endedPid}`, `${path}.${endedPid}.tmp`, temporaryPathOf(path, process.ppid)];
  for (const file of [...kept, temporaryPathOf(path, endedPid)]) writeFileSync(file, 'old');
  writePrivateFile(path, 'new');
  expect(new Set(readdirSync(folder))).toEqual(new Set([path, ...kept].map((file) => basename(file))));
});
