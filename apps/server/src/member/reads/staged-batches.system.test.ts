import { expect, test } from '@jest/globals';

import { ReadSignal } from '../threads/read-signal.ts';
import { StagedBatches } from './staged-batches.ts';

test.each([
  // situation, applied index, published index, requests of two reads
  ['all batches are published', 5, 5, 0],
  ['batches are staged', 5, 3, 1],
])('if %s, reads set the signal and request only what is missing', (_situation, applied, published, expected) => {
  const signal = new ReadSignal();
  let requests = 0;
  const staged = new StagedBatches(signal, () => requests++);
  staged.applied(applied);
  staged.published(published);
  staged.requestNewest();
  staged.requestNewest();
  expect([requests, signal.take(), signal.take()]).toEqual([expected, true, false]);
  staged.applied(applied + 1);
  staged.requestNewest();
  expect(requests).toBe(expected + 1);
});
