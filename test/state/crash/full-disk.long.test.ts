import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { SmallDisk, smallDiskMissing } from '../../consensus/faults/small-disk.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { describeWhere } from '../../support/capability.ts';

describeWhere('a member on a small disk', smallDiskMissing(), () => {
  test('the last line of a member whose disk is full has a code for the Kubernetes operator', async () => {
    const directory = useFolder();
    const disk = new SmallDisk(directory, 32);
    atEnd(() => disk.unmount());
    const flags = ['--log-segment-size=1MiB', '--reserve-size=1MiB'];
    const { processes, admin } = await useCluster({ needs: 'disks', flags, starts: false });
    const member = processes.member(1);
    member.dataDir = join(directory, 'member');
    await processes.startStopped();
    const client = await admin.client({ timeoutMs: 2_000, lazy: false });
    expect(() => writeFileSync(join(directory, 'filler'), Buffer.alloc(2 ** 25))).toThrow('ENOSPC');
    const writes = Array.from({ length: 200 }, (_, at) => client.environments.set(`a${at}`, { V: 'x'.repeat(30_000) }));
    await Promise.allSettled(writes);
    await until(() => member.log.includes('"fatal"'), 20_000);
    expect(member.log.trim().split('\n').at(-1)).toContain('"code":"disk-full"');
  });
});
