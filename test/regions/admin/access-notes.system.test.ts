import { afterAll, expect, test } from '@jest/globals';

import { TestRegions } from '../../../apps/server/src/testing/test-regions.ts';
import { OperatedRegions } from './operated-regions.ts';

const regions = await TestRegions.federated(['eu', 'us']);
const cli = new OperatedRegions(regions);
afterAll(() => regions.close());

test.each(['revoke bob', 'revoke bob --and-made --yes', 'block bob'])('access %s names the other regions', async (words) => {
  await cli.run('eu', 'access grant bob viewer /');
  expect(await cli.run('eu', `access ${words}`)).toContain('If bob also has access in us, repeat the command there.');
});
