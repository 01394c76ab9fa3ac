// Git, Prettier, the linter, knip and the checks of this folder all leave out the files that .gitignore names.

import { spawnSync } from 'node:child_process';

import { expect, test } from '@jest/globals';

const git = (...args: readonly string[]): string[] => spawnSync('git', args, { encoding: 'utf8' }).stdout.match(/.+/g) ?? [];
const ignoredOf = (paths: readonly string[]): string[] => git('check-ignore', '--no-index', ...paths);

test("the checks leave out a user's own files", () => {
  const atTop = ['log', '.env', 'notes.md', 'x.ts', 'settings.json', 'prod/certs/ca-key.pem', 'my-app/src/index.ts'];
  const inFolders = ['test/log', 'sdk/go/run.log', 'apps/cli/.env', 'deploy/.env.local', 'deploy/server/compose.override.yaml'];
  expect(ignoredOf([...atTop, ...inFolders])).toEqual([...atTop, ...inFolders]);
});

test('the checks include a new source file before it is added', () => {
  expect(ignoredOf(['libs/new/src/new.ts', 'apps/cli/src/log/new.ts', 'test/new.md', '.github/workflows/new.yml'])).toEqual([]);
});

test('.gitignore excepts each file of the repository, so that the checks include it', () => {
  expect(git('ls-files', '--cached', '--ignored', '--exclude-per-directory=.gitignore')).toEqual([]);
});
