import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { SmallDisk, smallDiskMissing } from '../faults/small-disk.ts';
import { describeWhere } from '../support/capability.ts';
import { LocalCluster } from '../support/cluster.ts';

describeWhere('backups of a member with a small disk', smallDiskMissing(), () => {
  test('a backup to another disk fails while the disk of the state is almost full, and the member continues', async () => {
    const root = mkdtempSync(join(tmpdir(), 'env-cli-backup-space-'));
    const [directory, backups] = [join(root, 'small'), join(root, 'backups')];
    mkdirSync(directory);
    const disk = new SmallDisk(directory, 60);
    const flags = [`--backup-dir=${backups}`, '--backup-interval=1s', '--log-segment-size=1MiB', '--reserve-size=1MiB'];
    const cluster = await LocalCluster.create({ memberCount: 1, directory, flags });
    try {
      const member = cluster.startMember(1);
      await until(() => member.log.includes('the disk of the state has only'), 40_000);
      expect(readdirSync(backups)).toEqual([]);
      disk.grow(256);
      await until(() => member.log.includes('the scheduled backup is complete'), 40_000);
    } finally {
      await cluster.close();
      disk.unmount();
      rmSync(root, { recursive: true });
    }
  });
});
