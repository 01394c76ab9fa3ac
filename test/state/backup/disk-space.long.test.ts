import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { SmallDisk, smallDiskMissing } from '../../consensus/faults/small-disk.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { describeWhere } from '../../support/capability.ts';

describeWhere('backups of a member with a small disk', smallDiskMissing(), () => {
  test('a backup to another disk fails while the disk of the state is almost full, and the member continues', async () => {
    const [directory, backups] = [useFolder(), join(useFolder(), 'backups')];
    const disk = new SmallDisk(directory, 60);
    atEnd(() => disk.unmount());
    const flags = [`--backup-dir=${backups}`, '--backup-interval=1s', '--log-segment-size=1MiB', '--reserve-size=1MiB'];
    const { processes } = await useCluster({ needs: 'disks', flags, starts: false });
    processes.member(1).dataDir = join(directory, 'member');
    const member = processes.startMember(1);
    await until(() => member.log.includes('the disk of the state has only'), 40_000);
    expect(readdirSync(backups)).toEqual([]);
    disk.grow(256);
    await until(() => member.log.includes('the scheduled backup is complete'), 40_000);
  });
});
