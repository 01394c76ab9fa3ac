import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { restoreInto } from '../../support/restore.ts';

const { admin, folder, processes: cluster } = await useCluster({ needs: 'mirrors' });

async function whileStopped(work: () => unknown): Promise<void> {
  await cluster.end(1, 'SIGTERM');
  await work();
  await cluster.startStopped();
}

test('the original cluster has an alarm after a restored one wrote to its target, and takes the target back', async () => {
  const { dataDir } = cluster.member(1);
  const [backup, target] = [join(folder, 'backup'), join(folder, 'target')];
  const set = (name: string, value: string) => admin.run(`set ${name} K=${value} --create --wait mirrored`);
  const pathOf = (name: string): string => join(target, `${name}.env`);
  await admin.run(`mirror create files --scope / --file ${target} --drift report --delete-brake 100`);
  for (const name of ['app', 'gone']) await set(name, 'old');
  await admin.run(`backup ${backup}`);
  await admin.run('delete gone');
  for (const name of ['app', 'added']) await set(name, 'new');

  await whileStopped(() => {
    renameSync(dataDir, `${dataDir}-original`);
    return restoreInto(cluster, backup);
  });
  await admin.run('cloud sync push --overwrite');
  await until(() => !existsSync(pathOf('added')), 60_000);
  await whileStopped(() => {
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}-original`, dataDir);
  });

  const refused = await admin.run('set app K=newer --create --wait mirrored', { exitCode: 1 });
  expect(refused.stderr).toContain('mirror take-back files');
  expect(readFileSync(pathOf('app'), 'utf8')).toContain('old');
  expect(await admin.output('cluster alarms')).toContain('mirror-fenced');

  await admin.run('mirror take-back files');
  await admin.run('mirror wait');
  expect(readFileSync(pathOf('app'), 'utf8')).toContain('newer');
  expect(readFileSync(pathOf('added'), 'utf8')).toContain('new');
  await until(() => !existsSync(pathOf('gone')), 60_000);
  expect(await admin.output('cluster alarms')).toContain('No alarm is active');
}, 300_000);
