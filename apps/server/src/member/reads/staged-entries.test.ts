import { expect, test } from '@jest/globals';

import { ReadSignal } from '../threads/read-signal.ts';
import { StagedEntries } from './staged-entries.ts';

test.each([
  // situation, applied index, published index, requests of two reads
  ['all entries are published', 5, 5, 0],
  ['entries are staged', 5, 3, 1],
])('if %s, reads set the signal and request only what is missing', (_situation, applied, published, expected) => {
  const signal = new ReadSignal();
  let requests = 0;
  const staged = new StagedEntries(signal, () => requests++);
  staged.applied(applied);
  staged.published(published);
  staged.need();
  staged.need();
  expect([requests, signal.take(), signal.take()]).toEqual([expected, true, false]);
  staged.applied(applied + 1);
  staged.need();
  expect(requests).toBe(expected + 1);
});
