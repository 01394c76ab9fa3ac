import { closeSync, fstatSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { newSpoolPath, removeSpool } from './spool.ts';

test('a removed spool loses its name at once, and its space only when its descriptor is closed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-spool-'));
  try {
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
  } finally {
    rmSync(folder, { recursive: true });
  }
});
