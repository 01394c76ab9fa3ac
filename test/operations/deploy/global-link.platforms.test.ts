import { cpSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';
import { GlobalPrefix } from '../../manual/readme/global-prefix.ts';
import { repositoryOfWorkingTree, userEnv } from '../../manual/readme/installation.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';

const { name, version, scripts, dependencies, bundleDependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as Record<
  string,
  object
>;

test('every dependency of the package is bundled, because a global installation from a Git URL loses the others', () => {
  expect(bundleDependencies).toEqual(Object.keys(dependencies!));
});

// git-url.long.test.ts installs the real repository, which takes minutes.
describeWhere('the script prepare with a build of one file', missingOf('git'), () => {
  let folder: string;
  let clone: string;

  beforeAll(() => {
    folder = useFolder();
    clone = useFolder();
    for (const path of ['tools/setup/prepare.mjs', 'tools/setup/global-link.mjs']) cpSync(path, join(clone, path));
    writeFileSync(join(clone, 'package.json'), JSON.stringify({ name, version, scripts }));
    writeFileSync(join(clone, 'tools/setup/setup.mjs'), '');
    mkdirSync(join(clone, 'tools/packages'));
    writeFileSync(
      join(clone, 'tools/packages/bundle-package.mjs'),
      "(await import('node:fs')).writeFileSync('built', 'program');",
    );
  });

  test('a global installation from a Git URL keeps its files after npm has deleted its clone', () => {
    const prefix = new GlobalPrefix(folder, userEnv(process.execPath));
    prefix.install(`git+file://${repositoryOfWorkingTree(folder, clone)}`);
    expect(readFileSync(join(prefix.packageFolder, 'built'), 'utf8')).toBe('program');
  });

  test('a global link to the clone of a user stays when npm packs that clone', () => {
    const prefix = new GlobalPrefix(folder, userEnv(process.execPath));
    prefix.install(clone);
    prefix.sh(`npm pack '${clone}'`);
    expect(realpathSync(prefix.packageFolder)).toBe(clone);
  });
});
