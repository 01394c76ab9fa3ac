import { join } from 'node:path';

import { featureLevelMax } from '@env-cli/environments';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { type Cluster, useCluster } from '../kit/cluster.ts';
import { all } from '../support/all-items.ts';
import { MixedCluster, raiseAfter } from './mixed-cluster.ts';
import { levelOf } from './packed-build.ts';

const logOf = ({ processes }: Cluster): string => processes.member(1).log;

export function earlierDataTest(build: string): void {
  test('a backup and the data directory of an earlier build can be read, also in a drill', async () => {
    const alone = await MixedCluster.start(build, { needs: 'disks' });
    const { admin, client, folder } = alone.kit;
    for (const value of ['1', '2', '3']) await client.environments.set('a', { V: value }, { createIfAbsent: true });
    const backup = join(folder, 'earlier.backup');
    await admin.run(['backup', backup]);
    await alone.change(1, 'present');
    const keyFlag = `--master-key-file=${alone.cluster.masterKeyFile}`;
    const restored = await useCluster({ starts: false, masterKeyFlags: () => [keyFlag], flags: [raiseAfter] });
    const drill = await useCluster({ starts: false, masterKeyFlags: () => [keyFlag] });
    await Promise.all([alone.cluster.ready(), restored.restore(backup, keyFlag), drill.restore(backup, keyFlag, '--drill')]);
    expect([restored, drill].map((each) => logOf(each).includes('is a restore drill'))).toEqual([false, true]);
    for (const each of [alone.kit, restored, drill]) {
      const changes = await all(each.client.environments.history('a'));
      expect(changes.map(({ variables }) => variables[0]?.after?.value)).toEqual(['3', '2', '1']);
    }
    if (levelOf(build) === featureLevelMax) return;
    const raised = `from ${levelOf(build)} to ${featureLevelMax}`;
    await Promise.all([alone.waitForLog(1, raised), until(() => logOf(restored).includes(raised), 30_000)]);
  }, 600_000);
}
