import { encodeClusterIdentity, metaKeys, readClusterIdentity } from '@env-cli/keyspace';
import { Regions } from '@env-cli/wire';
import { afterAll, expect, test } from '@jest/globals';

import { PlacedRegions } from '../../testing/placed-regions.ts';

const regions = await PlacedRegions.start(['eu', 'us']);
afterAll(() => regions.close());

test('a region below the floor gets no home, and does not count as lost', async () => {
  await regions.place('pay/');
  const { tables } = regions.all.get('us').member;
  tables.put('meta', metaKeys.cluster, encodeClusterIdentity({ ...readClusterIdentity(tables)!, featureLevel: 7 }));
  const problem = 'the region us has feature level 7, but this version works only with regions from level 8 on';
  await expect(regions.move('pay/', 'eu', 'us')).rejects.toThrow(problem);
  await expect(regions.all.get('eu').client.call(Regions, 'remove', { name: 'us' })).rejects.toThrow(problem);
});
