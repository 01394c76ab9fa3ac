import { existsSync, globSync, readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

const pages = [
  'README.md',
  'CONTRIBUTING.md',
  'test/README.md',
  'tools/README.md',
  ...globSync('docs/{ARCHITECTURE,internals/{invariants,raft,simulator}}.md'),
  ...globSync('docs/decisions/*.md'),
];

test('every path of the repository that a page about the design names exists', () => {
  const named = pages.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(/`((?:apps|libs|proto|deploy|test|docs|tools)\/[^\s`*<>{}…]*)`/g)].map((match) => ({
      page,
      path: match[1]!,
    })),
  );
  expect(named.length).toBeGreaterThan(0);
  // A page can name a test file without its tier and extension.
  expect(named.filter(({ path }) => !existsSync(path) && globSync(`${path}{,.*}.test.ts`).length === 0)).toEqual([]);
});
