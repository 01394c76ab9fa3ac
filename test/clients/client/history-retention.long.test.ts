import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';

const quotaBytes = 16 * 2 ** 20;

test('a member with history_keep_time frees a full quota', async () => {
  const flags: string[] = [];
  const { client, processes } = await useCluster({ memberFlags: () => flags });
  const set = (value: string) => client.environments.set('a', { A: { value, secret: false } });
  await client.environments.create('a');
  for (let count = 10; count < 60; count++) await set(String(count).repeat(120_000));
  await client.cluster.setQuota(quotaBytes);
  await expect(set('refused')).rejects.toMatchObject({ reason: 'NOSPACE' });
  expect(await client.cluster.compactOlderThan(3_600_000)).toMatchObject({ compactedRevision: 0 });

  await processes.end(1, 'SIGTERM');
  flags.push('--history-keep-time=1s');
  await processes.startStopped();
  await until(async () => (await client.cluster.status()).stateBytes < quotaBytes, 30_000);
  await set('accepted');
});
