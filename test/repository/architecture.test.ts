import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { expect, test } from '@jest/globals';

const pages = [
  'README.md',
  'CONTRIBUTING.md',
  ...globSync('docs/{ARCHITECTURE,raft,simulator}.md'),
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
  // The tables of docs/raft.md name test files without their extension.
  expect(named.filter(({ path }) => !existsSync(path) && !existsSync(`${path}.test.ts`))).toEqual([]);
});

const architecture = readFileSync('docs/ARCHITECTURE.md', 'utf8');

test('docs/ARCHITECTURE.md and libs/README.md list every workspace, and mark exactly the libraries that the build keeps pure', () => {
  const apps = architecture.match(/(?<=^\| `)apps\/[^`]+/gm) ?? [];
  const libraries = [...readFileSync('libs/README.md', 'utf8').matchAll(/^- `([^`]+)`( \(_pure_\))?:/gm)];
  const workspaces = globSync('{apps,libs,libs/operator,libs/providers}/*/package.json').map((path) => dirname(path));
  expect([...apps, ...libraries.map(([, folder]) => `libs/${folder}`)].toSorted()).toEqual(workspaces.toSorted());
  const pure =
    /^const pure = \[([^\]]+)\]/m.exec(readFileSync('.dependency-cruiser.mjs', 'utf8'))?.[1]?.match(/[\w-]+(?=')/g) ?? [];
  const marked = libraries.filter(([, , mark]) => mark !== undefined).map(([, folder]) => basename(folder!));
  expect(marked.toSorted()).toEqual(pure.toSorted());
});

test('the diagram of the layers shows every layer and every feature of the server', () => {
  const diagram = /```mermaid\nblock-beta\n[\s\S]*?```/.exec(architecture)?.[0] ?? '';
  const folders = globSync('apps/server/src/{*,features/*}', { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const shown = [...diagram.matchAll(/^ +(\w+)\["\1"\]/gm)].map(([, layer]) => layer!);
  shown.push(
    ...(/"features"\] (.+)/
      .exec(diagram)?.[1]
      ?.replace(/\w+\["(.+?)"\]/g, '$1')
      .split(/ (?:space )?/) ?? []),
  );
  expect([...shown, 'testing'].toSorted()).toEqual(folders.map(({ name }) => name).toSorted());
});

test('each invariant in docs/ARCHITECTURE.md links to a test', () => {
  const section = architecture.split('\n## Invariants\n')[1]!.split('\n## ')[0]!;
  const invariants = section.match(/^- .*(?:\n {2}.*)*/gm) ?? [];
  expect(invariants.length).toBeGreaterThan(0);
  expect(invariants.filter((invariant) => !/\]\(\.\.\/[^)]+\.test\.ts\)/.test(invariant))).toEqual([]);
});
