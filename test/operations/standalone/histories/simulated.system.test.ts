import { rmSync } from 'node:fs';

import { expect, jest, test } from '@jest/globals';

import { useFolder } from '../../../kit/folder.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { type Coverage, runSequence } from './model.ts';
import { SimulatedWorld } from './simulated-world.ts';

jest.setTimeout(3_600_000);

/** In this sequence, two copies of a data directory reach the same log index with different changes. */
const rareSeed = 492;
const seeds = new Set([...Array.from({ length: isFullRun ? 1_000 : 15 }, (_, at) => at + 1), rareSeed]);

test(`in ${seeds.size} seeded sequences, no member serves, stores or delivers an older state without a refusal or an alarm`, async () => {
  const coverage: Coverage = new Map();
  for (const seed of seeds) {
    const folder = useFolder();
    await runSequence(await SimulatedWorld.create(folder, seed), seed, 40, coverage);
    rmSync(folder, { recursive: true });
  }
  expect([...coverage.keys()]).toEqual(
    expect.arrayContaining([
      ...['newest', 'earlier', 'older state', 'left'].map((choice) => `older disk refused: ${choice}`),
      ...['newest', 'earlier'].map((choice) => `empty disk refused: ${choice}`),
      ...['unmounted', 'unreachable'].map((fault) => `rollback while the place is ${fault}`),
      ...['lost', 'newer, stopped', 'newer, overruled'].map((what) => `alarm: ${what}`),
    ]),
  );
});
