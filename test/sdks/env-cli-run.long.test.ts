import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll } from '@jest/globals';

import { serverOf } from '../compat/packed-build.ts';
import { describeWhere, linuxMissing } from '../support/capability.ts';
import { goMissing } from '../support/go-checks.ts';
import { SecuredCluster } from './secured-cluster.ts';
import { starterCases } from './starter-cases.ts';

describeWhere('programs that start a command, at members of 0.5.0', linuxMissing ?? goMissing, () => {
  let cluster: SecuredCluster;

  beforeAll(async () => {
    cluster = new SecuredCluster(mkdtempSync(join(tmpdir(), 'env-cli-run-')));
    await cluster.start(serverOf('level-5-5b21c1f'));
  });
  afterAll(async () => {
    await cluster.close();
    rmSync(cluster.directory, { recursive: true, force: true });
  });

  starterCases(() => cluster);
});
