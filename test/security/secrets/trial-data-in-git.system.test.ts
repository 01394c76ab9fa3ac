import { execFileSync } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';

import { beforeEach, expect, test } from '@jest/globals';

import { hideFromGit } from '../../../apps/trial/src/git-ignore.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';

let folder: string;
let warnings: string[];

const git = (...args: string[]): string =>
  execFileSync('git', args, { cwd: folder, env: { PATH: process.env['PATH'] }, encoding: 'utf8', stdio: 'pipe' });
const hide = (dataDir: string): void => hideFromGit(join(folder, dataDir), (warning) => warnings.push(warning));
const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
const write = (path: string, text = ''): string => writeIn(folder, path, text);

beforeEach(() => {
  folder = useFolder();
  warnings = [];
  git('init');
});

test.each([
  ['.data', '.env\n'],
  ['.', '.env\n'],
  ['.', '.env'],
  ['.', '.env\r\n!*.key\r\n'],
])('Git adds the application, but no data of a trial in %j, if its .gitignore was %j', (dataDir, rules) => {
  write('.gitignore', rules);
  for (const path of ['.env', 'member-area/page.ts']) write(path);
  hide(dataDir);
  for (const path of ['master.key', 'member-3/log', 'mirror/shop/dev.env', 'regions/eu/master.key']) write(join(dataDir, path));
  expect(git('add', '--all', '--dry-run')).toBe("add '.gitignore'\nadd 'member-area/page.ts'\n");

  const first = read(join(dataDir, '.gitignore'));
  hide(dataDir);
  expect([read(join(dataDir, '.gitignore')), warnings]).toEqual([first, []]);
});

test('a trial warns of a .gitignore that is a link, which Git does not read, and leaves its target unchanged', () => {
  write('rules', '.env\n');
  symlinkSync('rules', join(folder, '.gitignore'));
  hide('.');
  expect([read('rules'), warnings]).toEqual(['.env\n', [expect.stringContaining('Git can add the master key')]]);
});
