import { connect } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, expect, test } from '@jest/globals';

import { readReplication } from '../../../apps/operator/src/environments/replication.ts';
import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { replicationStatusOf } from '../../../libs/operator/delivering/src/replication.ts';

const regions = await TestRegions.federated(['eu', 'us', 'ap']);
const client = await connect(regions.get('eu').server.address, { followLeader: false });
afterAll(async () => {
  await client.close();
  await regions.close();
});

const statusOf = async (environment: string) =>
  replicationStatusOf(await readReplication(client, new AbortController().signal), environment);

test('the replication status of an environment follows the regions of its placement, and no others', async () => {
  await client.regions.setPlacement('shop/', { copies: ['us'] });
  await client.regions.setPlacement('bank/', { copies: ['ap'] });
  for (const name of ['shop/a', 'bank/a'])
    await eventually('the fill', async () => (await statusOf(name)).state === 'Replicated');
  await client.regions.setPlacement('fleet/', { copyCount: 2, slotCount: 1 });
  await eventually('the slots', async () => (await statusOf('fleet/a')).state === 'Spread');
  regions.cut('us');
  expect(await statusOf('shop/a')).toEqual({
    state: 'Degraded',
    voters: 1,
    regions: [
      { name: 'eu', state: 'home' },
      { name: 'us', state: 'unknown' },
    ],
  });
  await eventually('a response of the other copy', async () => (await statusOf('bank/a')).state === 'Replicated');
  expect(await statusOf('other')).toEqual({ state: 'Local', voters: 1, regions: [] });
});
