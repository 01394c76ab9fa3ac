import { expect, test } from '@jest/globals';

import { simulatorOutput } from '../testing/simulator-output.ts';
import { regionMutants } from './mutants.ts';

test('the simulation of regions finds every planted bug', async () => {
  const stdout = await simulatorOutput('--regions', '--mutants', '--within=300');
  expect(stdout.match(/^seed \d+: /gm)).toHaveLength(regionMutants.length);
}, 1_800_000);
