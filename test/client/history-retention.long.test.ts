import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';
import { connect } from '@env-cli/client';

import { LocalCluster } from '../support/cluster.ts';

const quotaBytes = 16 * 2 ** 20;

test('a member with history_keep_time frees a full quota', async () => {
  const flags: string[] = [];
  const cluster = await LocalCluster.start({ memberCount: 1, memberFlags: () => flags });
  const client = await connect(cluster.addresses, { timeoutMs: 30_000 });
  const set = (value: string) => client.environments.set('a', { A: { value, secret: false } });
  try {
    await client.environments.create('a');
    for (let count = 10; count < 60; count++) await set(String(count).repeat(120_000));
    await client.cluster.setQuota(quotaBytes);
    await expect(set('refused')).rejects.toMatchObject({ reason: 'NOSPACE' });
    expect(await client.cluster.compactOlderThan(3_600_000)).toMatchObject({ compactedRevision: 0 });

    await cluster.end(1, 'SIGTERM');
    flags.push('--history-keep-time=1s');
    cluster.startMember(1);
    await cluster.ready();
    await until(async () => (await client.cluster.status()).stateBytes < quotaBytes, 30_000);
    await set('accepted');
  } finally {
    await client.close();
    await cluster.close();
  }
});
