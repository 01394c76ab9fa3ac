import { expect, test } from '@jest/globals';

import { cyclesIn, type Import, sourcesIn } from '../../tools/checks/folder-cycles.ts';

test('two folders that import each other through different files are a cycle', () => {
  const imports: Import[] = [
    ['calls/reads/a.ts', 'calls/writes/b.ts'],
    ['calls/writes/c.ts', 'calls/reads/d.ts'],
    ['features/e.ts', 'calls/reads/a.ts'],
  ];
  expect(cyclesIn(imports)).toEqual(['calls/reads -> calls/writes', 'calls/writes -> calls/reads']);
});

test('the folders of the server form no import cycle, at any depth', () => {
  const { files, imports } = sourcesIn('apps/server/src');
  expect(imports.length).toBeGreaterThan(files.length);
  expect(cyclesIn(imports)).toEqual([]);
});
