import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { SmallDisk, smallDiskMissing } from '../faults/small-disk.ts';
import { useFolder } from '../kit/folder.ts';
import { describeWhere } from '../support/capability.ts';
import { LocalCluster } from '../support/cluster.ts';

describeWhere('a member on a small disk', smallDiskMissing(), () => {
  test('the last line of a member whose disk is full has a code for the Kubernetes operator', async () => {
    const directory = join(useFolder(), 'small');
    mkdirSync(directory);
    const disk = new SmallDisk(directory, 32);
    const cluster = await LocalCluster.create({
      memberCount: 1,
      directory,
      flags: ['--log-segment-size=1MiB', '--reserve-size=1MiB'],
    });
    try {
      const member = cluster.startMember(1);
      await cluster.ready();
      const client = await connect(cluster.addresses, { timeoutMs: 2_000 });
      expect(() => writeFileSync(join(directory, 'filler'), Buffer.alloc(2 ** 25))).toThrow('ENOSPC');
      const writes = Array.from({ length: 200 }, (_, at) => client.environments.set(`a${at}`, { V: 'x'.repeat(30_000) }));
      await Promise.allSettled(writes).finally(() => client.close());
      await until(() => member.log.includes('"fatal"'), 20_000);
      expect(member.log.trim().split('\n').at(-1)).toContain('"code":"disk-full"');
    } finally {
      await cluster.close();
      disk.unmount();
    }
  });
});
