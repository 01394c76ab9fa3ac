import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { finishReplacement, replaceDirectory } from './replace-directory.ts';

type Files = Readonly<Record<string, string>>;

function write(folder: string, files: Files): string {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

function filesIn(folder: string): Files {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== 'lock')
    .map((entry) => join(entry.parentPath, entry.name));
  const nameOf = (path: string): string =>
    relative(folder, path)
      .replaceAll('\\', '/')
      .replace(/^replaced-\w+/, 'replaced');
  return Object.fromEntries(paths.map((path) => [nameOf(path), readFileSync(path, 'utf8')]));
}

const own = { 'my.key': 'own', 'tokens/github': 'own' };
const replaced = { ...own, identity: 'new', CURRENT: 'new', 'replaced/identity': 'old', 'replaced/CURRENT': 'old' };

test("a replacement moves the old state aside, and leaves the user's keys and tokens in place", async () => {
  const folder = write(useFolder(), { ...own, identity: 'old', CURRENT: 'old' });
  await replaceDirectory(folder, async (path) => void write(path, { identity: 'new', CURRENT: 'new' }));
  expect(filesIn(folder)).toEqual(replaced);
});

test.each<[string, Files]>([
  [
    'out',
    { 'replacement-out-a/identity': 'new', 'replacement-out-a/CURRENT': 'new', 'replaced-a/identity': 'old', CURRENT: 'old' },
  ],
  ['in', { identity: 'new', 'replacement-in-a/CURRENT': 'new', 'replaced-a/identity': 'old', 'replaced-a/CURRENT': 'old' }],
])('a replacement that was killed while it moved files %s is completed', (_step, files) => {
  const folder = write(useFolder(), { ...own, ...files });
  finishReplacement(folder);
  expect(filesIn(folder)).toEqual(replaced);
});
