import { expect, test } from '@jest/globals';

import { documentedBugs } from '../testing/documented-link-bugs.ts';
import { simulatorOutput } from '../testing/simulator-output.ts';

test('the simulation of links finds every planted bug with its documented seed', async () => {
  const stdout = await simulatorOutput('--links', '--mutants', '--within=100');
  expect(stdout.trim().split('\n')).toEqual(documentedBugs.map(({ line }) => line));
}, 900_000);
