import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, jest, test } from '@jest/globals';

import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { runProgram } from '../../kit/program.ts';
import { userEnv } from '../../manual/readme/installation.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { debianPrograms } from '../../support/debian-programs.ts';

const startMsMax = 400_000;
jest.setTimeout(3 * startMsMax);

const libraries = ['libatomic1', 'libc6', 'libgcc-s1', 'libstdc++6'].map((name) => `${name}-arm64-cross`);

describeWhere('a member with the packages for arm64 under qemu-user', missingOf('dpkg'), () => {
  let root: string;
  let cluster: Cluster;

  beforeAll(async () => {
    const found = debianPrograms('qemu-arm64', ['qemu-user-static', ...libraries]);
    if ('missing' in found) throw new Error(found.missing);
    root = useFolder();
    for (const path of ['package.json', 'dist/package.json', 'dist/lib', 'deploy/machine', 'apps/server/bin'])
      cpSync(path, join(root, path), { recursive: true });
    // The image runs this installer, which chooses the packages for its own processor.
    const asArm = '--import=data:text/javascript,Object.defineProperty(process,"arch",{value:"arm64"})';
    await runProgram([process.execPath, asArm, join(root, 'deploy/machine/install-dependencies.mjs')], {
      env: userEnv(process.execPath),
    });
    // The processor of AWS Graviton2.
    const qemu = `'${found.root}/usr/bin/qemu-aarch64-static' -cpu neoverse-n1 -L '${found.root}/usr/aarch64-linux-gnu'`;
    writeFileSync(join(root, 'node'), `#!/bin/sh\nexec ${qemu} '${root}/node_modules/.bin/node' "$@"\n`, { mode: 0o755 });
    cluster = await useCluster({
      needs: 'disks',
      starts: false,
      node: '/bin/sh',
      program: () => join(root, 'node_modules/.bin/env-cli-server'),
      // Under QEMU, a map of the default size fails with ENOMEM.
      env: { PATH: root, ENV_CLI_STORAGE_MAP_SIZE: '1GiB' },
    });
  });

  async function start(): Promise<void> {
    cluster.processes.startMember(1);
    await cluster.processes.ready(startMsMax);
  }

  test('a member on arm64 stores a secret, and still has it after a crash', async () => {
    expect(readdirSync(join(root, 'node_modules/@lmdb'))).toEqual(['lmdb-linux-arm64']);
    await start();
    await cluster.client.environments.create('shop/prod', { variables: { KEY: { value: 'example', secret: true } } });
    await cluster.processes.end(1, 'SIGKILL');
    await start();
    const { environment } = await cluster.client.environments.get('shop/prod', { view: 'full' });
    expect(environment.variables).toMatchObject([{ name: 'KEY', value: 'example' }]);
  });
});
