import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { oldestNode } from '../../clients/client/oldest-node.ts';
import { pathOf } from '../../clients/grpc/tools.ts';
import { billedForNpm, installedBelow } from '../../manual/readme/bill-of-materials.ts';
import { GlobalPrefix } from '../../manual/readme/global-prefix.ts';
import { install, installMsMax, repositoryOfWorkingTree, userEnv } from '../../manual/readme/installation.ts';
import { excessBytes } from '../../manual/readme/package-size.ts';
import { transcript } from '../../manual/readme/transcript.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';

const node = pathOf(oldestNode());

describeWhere('npm install --global from a Git URL', node === null ? 'it needs Node.js 20' : missingOf('git'), () => {
  let folder: string;
  let url: string;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'env-cli-git-url-'));
    url = `git+file://${repositoryOfWorkingTree(folder)}`;
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test.each([
    { npm: '10.9.11', flags: '' },
    { npm: '11.19.1', flags: '' },
    { npm: '12.2.3', flags: '--allow-git=root' },
  ])(
    'npm $npm installs a Git URL globally, and the result runs the session of the README',
    async ({ npm, flags }) => {
      const env = userEnv(node!);
      env['PATH'] = [join(install(`npm@${npm}`, folder, env), 'node_modules/.bin'), env['PATH']].join(delimiter);
      const prefix = new GlobalPrefix(folder, env);
      expect(prefix.sh('npm --version')).toBe(`${npm}\n`);
      prefix.install(url, flags);
      expect(await prefix.session()).toBe(transcript);
      expect(installedBelow(prefix.folder)).toEqual(billedForNpm(prefix.packageFolder));
      expect(excessBytes(join(prefix.folder, 'lib/node_modules'))).toEqual({ manual: 0, programs: 0 });
    },
    installMsMax,
  );
});
