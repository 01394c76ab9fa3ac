import { expect, test } from '@jest/globals';

import { isFullRun } from '../../../../../test/support/full-run.ts';
import { runLinkSeeds } from './seeds.ts';
import { steps } from './steps.ts';

/** This many seeds also reach the rare situations. */
const rareSeedsMin = 100;
const seedCount = isFullRun ? rareSeedsMin : 1;
const rare = [
  ...Object.keys(steps).map((step) => `${step} during a propagation`),
  'frozen by a propagation',
  'thawed by a propagation',
  'written while frozen',
  'resolve: check-missing',
  'resolve: no-space',
  'stale resolve: unchanged',
  'write: too-many-dependents',
];

test('simulated propagations break no rule, and reach the expected situations', async () => {
  const { failed, counts } = await runLinkSeeds(1, (runs) => runs < seedCount);
  expect(failed).toBeNull();
  expect(['resolve: applied', ...(seedCount >= rareSeedsMin ? rare : [])].filter((situation) => !(situation in counts))).toEqual(
    [],
  );
}, 900_000);

test('a second preview finds the value checks of a dependent that the first one did not reach (seed 1059)', async () => {
  expect((await runLinkSeeds(1059, (runs) => runs < 1)).failed).toBeNull();
});
