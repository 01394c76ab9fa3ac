import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const regions = await TestRegions.separate(['eu', 'us', 'ap']);
const cli = new OperatedRegions(regions);

beforeAll(async () => {
  for (const name of ['us', 'ap']) await cli.run('eu', `region add ${name} ${name}.test:7361`);
  await regions.get('us').until((federation) => federation.regions.length === 3);
  // The regions must not have the same revisions.
  for (const name of ['a', 'b', 'c']) await cli.run('eu', `create ${name} A=1`);
  await cli.run('eu', 'create pay/prod IN_us=1 IN_ap=1');
  await cli.run('eu', 'set pay/prod KEY=example-key --secret');
  await cli.run('eu', 'placement set pay/ --home eu --copies us');
});
afterAll(() => regions.close());

test.each([
  ['with a copy', 'us'],
  ['without a copy', 'ap'],
])('in a region %s, set empties a plain value and a new one, but no secret', async (_what, region) => {
  await expect(cli.run(region, 'set pay/prod KEY=')).rejects.toThrow('KEY would become empty');
  for (const words of [`IN_${region}= --dry-run`, `IN_${region}=`, `NEW_${region}=`])
    await cli.run(region, `set pay/prod ${words}`);
  for (const name of ['IN', 'NEW']) expect(await cli.run('eu', `get pay/prod ${name}_${region}`)).toBe('\n');
});
