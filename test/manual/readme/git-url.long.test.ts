import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { describeWhere, missingOf } from '../../support/capability.ts';
import { packedFile } from '../../support/packed.ts';
import { install, installMsMax, repositoryOfWorkingTree, userEnv } from './installation.ts';
import { describeInstalledPackage } from './installed-tests.ts';
import { filesBelow } from './package-size.ts';

/** Hashes of the files of the installed package. From a Git URL, it also has the manifest of the repository and bundled dependencies. */
function contentOf(user: string): Readonly<Record<string, string>> {
  const root = join(user, 'node_modules', 'env-cli');
  const hashed = filesBelow(root).map((path) => [
    relative(root, path),
    createHash('sha256').update(readFileSync(path)).digest('hex'),
  ]);
  return Object.fromEntries(hashed.filter(([path]) => !/^(package\.json$|node_modules\/)/.test(path!))) as Readonly<
    Record<string, string>
  >;
}

describeWhere('npm install from a Git URL', missingOf('git'), () => {
  const env = userEnv(process.execPath);
  let folder: string;
  let user: string;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'env-cli-readme-'));
    user = install(`git+file://${repositoryOfWorkingTree(folder)}`, folder, env);
  }, installMsMax);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test(
    'an installation from a Git URL has the same files as one from the packed file',
    async () => {
      expect(contentOf(user)).toEqual(contentOf(install(await packedFile('full'), folder, env)));
    },
    installMsMax,
  );

  describeInstalledPackage('a Git URL, with the Node.js of this repository', process.execPath, () => user);
});
