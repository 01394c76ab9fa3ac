import { statSync } from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, jest, test } from '@jest/globals';

import { Program } from '../../kit/program.ts';
import { secret } from '../../clients/sdks/driver.ts';
import { type SdkCluster, useSdkCluster } from '../../clients/sdks/sdk-cluster.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { debianPrograms } from '../../support/debian-programs.ts';
import { buildEnvCliRun, programBytesMax, withoutWaitNotices } from '../../support/env-cli-run.ts';
import { goMissing } from '../../support/go-checks.ts';

jest.setTimeout(900_000);

describeWhere('env-cli-run for ARM under qemu-user', goMissing ?? missingOf('dpkg'), () => {
  let cluster: SdkCluster;
  let emulators: string;

  beforeAll(async () => {
    const found = debianPrograms('qemu-user', ['qemu-user-static']);
    if ('missing' in found) throw new Error(found.missing);
    emulators = join(found.root, 'usr/bin');
    cluster = await useSdkCluster({ members: 1 });
    await cluster.create('shop/prod');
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
      const running = new Program([join(emulators, qemu), '-cpu', cpu, program, 'shop/prod', '--', ...command], {
        env: { ...cluster.env('shop/prod'), EXPECTED: secret },
      });
      const { exitCode, stdout, stderr } = await running.result();
      expect([exitCode, stdout, withoutWaitNotices(stderr)]).toEqual([0, `${running.pid} 0\n`, '']);
    },
  );
});
