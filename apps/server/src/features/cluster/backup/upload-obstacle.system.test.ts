import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { setPlacement } from '@env-cli/federation';

import { localReadNeed } from '../../../calls/secrets/keyring-proposals.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { TestRegions } from '../../../testing/test-regions.ts';
import { uploadObstacle } from './upload-obstacle.ts';

let regions: TestRegions;

beforeAll(async () => {
  regions = await TestRegions.federated(['eu', 'us']);
  await setPlacement(regions.get('eu').operation, { namespace: 'default', prefix: 'customers/', stay: ['eu'], force: false });
  await regions.get('us').until(({ placements }) => placements.length > 0);
});
afterAll(() => regions.close());

const mustStay = expect.stringContaining('customers/ must stay in eu');

test.each([
  ['eu', [], mustStay],
  ['eu', ['us'], mustStay],
  ['eu', ['de', 'eu'], null],
  ['us', [], null],
])('the region %s uploads to a store in %j only if its placements may be there', async (name, jurisdictions, obstacle) => {
  const { member } = regions.get(name);
  expect(await member.read(localReadNeed(), (tables) => uploadObstacle(tables, jurisdictions))).toEqual(obstacle);
});

test('a cluster without a master key uploads nothing', async () => {
  expect(await FakeMember.alone().read(localReadNeed(), (tables) => uploadObstacle(tables, []))).toContain('need a master key');
});
