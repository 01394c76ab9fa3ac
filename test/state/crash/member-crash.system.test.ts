import { expect, test } from '@jest/globals';

import { isFullRun } from '../../support/full-run.ts';
import { crashAndRestart, useRecorder } from './power-losses.ts';
import { describeRecorded } from './recorder.ts';

const seedCount = isFullRun ? 5 : 1;

describeRecorded('log, state and checkpoint after a power loss at any moment', () => {
  useRecorder();

  test('after a power loss, every state opens and contains all acknowledged writes', async () => {
    for (let seed = 1; seed <= seedCount; seed++) {
      const result = await crashAndRestart({ mode: 'checkpoint', seed, images: 110, again: 20 });
      expect({ seed, ...result }).toEqual({ seed, problems: [], first: 110, second: 20 });
    }
  }, 600_000);

  test('control: the test detects a state in LMDB that is synced only from time to time', async () => {
    const { problems } = await crashAndRestart({ mode: 'plain-sync', seed: 12, images: 60, again: 0 });
    expect(problems.length).toBeGreaterThan(5);
  });
});
