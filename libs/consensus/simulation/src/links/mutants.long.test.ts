import { expect, test } from '@jest/globals';

import { simulatorOutput } from '../testing/simulator-output.ts';
import { linkMutants } from './mutants.ts';

test('the simulation of links finds every planted bug', async () => {
  const stdout = await simulatorOutput('--links', '--mutants', '--within=100');
  expect(stdout.match(/^seed \d+: /gm)).toHaveLength(linkMutants.length);
}, 900_000);
