import { rmSync } from 'node:fs';

import { expect, jest, test } from '@jest/globals';

import { useFolder } from '../../kit/folder.ts';
import { isFullRun } from '../../support/full-run.ts';
import { type Coverage, runSequence } from './model.ts';
import { SimulatedWorld } from './simulated-world.ts';

jest.setTimeout(3_600_000);

const seeds = isFullRun ? 1_000 : 15;

test(`in ${seeds} seeded sequences, no member serves, stores or delivers an older state without a refusal or an alarm`, async () => {
  const coverage: Coverage = new Map();
  for (let seed = 1; seed <= seeds; seed++) {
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
