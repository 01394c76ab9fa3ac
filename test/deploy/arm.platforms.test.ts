import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { secret } from '../sdks/driver.ts';
import { SecuredCluster } from '../sdks/secured-cluster.ts';
import { describeWhere, missingOf } from '../support/capability.ts';
import { debianPrograms } from '../support/debian-programs.ts';
import { buildEnvCliRun, programBytesMax, withoutWaitNotices } from '../support/env-cli-run.ts';
import { goMissing } from '../support/go-checks.ts';

jest.setTimeout(900_000);

describeWhere('env-cli-run for ARM under qemu-user', goMissing ?? missingOf('dpkg'), () => {
  let cluster: SecuredCluster;
  let emulators: string;

  beforeAll(async () => {
    const found = debianPrograms('qemu-user', ['qemu-user-static']);
    if ('missing' in found) throw new Error(found.missing);
    emulators = join(found.root, 'usr/bin');
    cluster = new SecuredCluster(mkdtempSync(join(tmpdir(), 'env-cli-arm-')));
    await cluster.start();
    await cluster.create('shop/prod');
  });
  afterAll(async () => {
    await cluster?.close();
    if (cluster) rmSync(cluster.directory, { recursive: true });
  });

  test.each([
    // The processors of the Raspberry Pi 2 and 3, which have no later instructions.
    ['linux-armv7', 'qemu-arm-static', 'cortex-a7'],
    ['linux-arm64', 'qemu-aarch64-static', 'cortex-a53'],
  ] as const)(
    'the build for %s loads values with TLS and a token, and replaces itself by the command',
    async (platform, qemu, cpu) => {
      const program = await buildEnvCliRun(platform);
      expect(statSync(program).size).toBeLessThan(programBytesMax);
      const command = ['/bin/sh', '-c', 'test "$KEY" = "$EXPECTED" && echo "$$ $LEVEL"'];
      const running = promisify(execFile)(join(emulators, qemu), ['-cpu', cpu, program, 'shop/prod', '--', ...command], {
        env: { ...cluster.env('shop/prod'), EXPECTED: secret },
      });
      const { stdout, stderr } = await running;
      expect([stdout, withoutWaitNotices(stderr)]).toEqual([`${running.child.pid} 0\n`, '']);
    },
  );
});
