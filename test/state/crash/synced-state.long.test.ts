import { expect, test } from '@jest/globals';

import { crashAndRestart, useRecorder } from './power-losses.ts';
import { describeRecorded } from './recorder.ts';

describeRecorded('a state without checkpoints after a power loss at any moment', () => {
  useRecorder();

  test('control: a state in LMDB with a sync after each commit survives a power loss', async () => {
    const { problems } = await crashAndRestart({ mode: 'full-sync', seed: 11, images: 60, again: 0 });
    expect(problems).toEqual([]);
  });
});
