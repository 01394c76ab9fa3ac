import { readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { filesContaining, readEachFile, useFolder, writeIn } from './folder.ts';

test('a file that is renamed after the listing is read under its new name', () => {
  const folder = useFolder();
  const [temporary, final] = [writeIn(folder, 'state/.new-1', 'content'), join(folder, 'state/checkpoint')];
  const contents = readEachFile(folder, (path) => {
    if (path === temporary) renameSync(temporary, final);
    return readFileSync(path, 'utf8');
  });
  expect(contents).toEqual(new Map([[final, 'content']]));
});

test('a search finds each part, also in hidden files', () => {
  const folder = useFolder();
  const paths = [writeIn(folder, '.config/.new-1', 'the first part'), writeIn(folder, 'log', 'the second part')];
  writeIn(folder, 'other', 'no part');
  expect(filesContaining(folder, 'first', Buffer.from('second')).toSorted()).toEqual(paths);
});

test('a search of a missing folder fails', () => {
  expect(() => filesContaining(join(useFolder(), 'missing'), 'part')).toThrow('ENOENT');
});
