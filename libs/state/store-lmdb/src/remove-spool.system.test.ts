import { closeSync, fstatSync, readdirSync, writeFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { newSpoolPath, removeSpool } from './spool.ts';

test('a removed spool loses its name at once, and its space only when its descriptor is closed', () => {
  const folder = useFolder();
  const path = newSpoolPath(folder);
  writeFileSync(path, 'rows');
  const seen: unknown[] = [];
  const close = (descriptor: number): void => {
    seen.push([readdirSync(folder), fstatSync(descriptor).size]);
    closeSync(descriptor);
  };
  removeSpool(path, close);
  removeSpool(path, close);
  expect(seen).toEqual([[[], 4]]);
});
