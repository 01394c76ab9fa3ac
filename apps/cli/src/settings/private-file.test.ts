import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { temporaryPathOf, writePrivateFile } from './private-file.ts';

const folder = useFolder();

test('a write removes the copy that a killed write left, but no file of a user or of a running write', () => {
  const path = join(folder, 'master.key');
  const { pid: endedPid } = spawnSync(process.execPath, ['--version']);
  const kept = [`${path}.${endedPid}`, `${path}.${endedPid}.tmp`, temporaryPathOf(path, process.ppid)];
  for (const file of [...kept, temporaryPathOf(path, endedPid)]) writeFileSync(file, 'old');
  writePrivateFile(path, 'new');
  expect(new Set(readdirSync(folder))).toEqual(new Set([path, ...kept].map((file) => basename(file))));
});
