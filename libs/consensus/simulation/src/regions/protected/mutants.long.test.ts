import { expect, test } from '@jest/globals';

import { simulatorOutput } from '../../testing/simulator-output.ts';
import { requestMutants } from './mutants.ts';

test('the simulation of requests finds every planted bug', async () => {
  const stdout = await simulatorOutput('--requests', '--mutants', '--within=40');
  expect(stdout.match(/^seed \d+: /gm)).toHaveLength(requestMutants.length);
}, 1_800_000);
