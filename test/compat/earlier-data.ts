import { execFile } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { type Client, connect } from '@env-cli/client';
import { featureLevelMax } from '@env-cli/environments';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { LocalCluster } from '../support/cluster.ts';
import { restoreInto } from '../support/restore.ts';
import { MixedCluster, raiseAfter } from './mixed-cluster.ts';
import { levelOf, serverOf } from './packed-build.ts';

export function earlierDataTest(build: string): void {
  test('a backup and the data directory of an earlier build can be read, also in a drill', async () => {
    const earlier = serverOf(build);
    const alone = await MixedCluster.start(1, earlier);
    const restored = await LocalCluster.create({ memberCount: 1, flags: [raiseAfter] });
    const drill = await LocalCluster.create({ memberCount: 1 });
    const clients: Client[] = [];
    try {
      const writer = await connect(alone.cluster.addresses);
      clients.push(writer);
      for (const value of ['1', '2', '3']) await writer.environments.set('a', { V: value }, { createIfAbsent: true });
      const backup = join(alone.cluster.directory, 'earlier.backup');
      const cli = ['apps/cli/bin/env-cli.js', 'backup', backup, '-e', alone.cluster.addresses];
      await promisify(execFile)(process.execPath, cli, { env: { ...process.env, NODE_OPTIONS: '' } });
      await alone.change(1, 'present');
      const [member] = restored.members;
      for (const each of [restored, drill]) {
        copyFileSync(alone.cluster.masterKeyFile, each.masterKeyFile);
        await restoreInto(each, backup, `--master-key-file=${each.masterKeyFile}`, ...(each === drill ? ['--drill'] : []));
        each.startMember(1);
      }
      await Promise.all([alone.cluster.ready(), restored.ready(), drill.ready()]);
      expect([restored, drill].map((each) => each.member(1).log.includes('is a restore drill'))).toEqual([false, true]);
      for (const { addresses } of [alone.cluster, restored, drill]) {
        const reader = await connect(addresses);
        clients.push(reader);
        const values: unknown[] = [];
        for await (const { variables } of reader.environments.history('a')) values.push(variables[0]?.after?.value);
        expect(values).toEqual(['3', '2', '1']);
      }
      if (levelOf(build) === featureLevelMax) return;
      const raised = `from ${levelOf(build)} to ${featureLevelMax}`;
      await Promise.all([alone.waitForLog(1, raised), until(() => member!.log.includes(raised), 30_000)]);
    } finally {
      for (const each of clients) await each.close();
      await Promise.all([alone.cluster.close(), restored.close(), drill.close()]);
    }
  }, 600_000);
}
