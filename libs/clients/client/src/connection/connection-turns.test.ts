import { setImmediate } from 'node:timers/promises';

import { expect, test } from '@jest/globals';

import { turnToConnect } from './connection-turns.ts';

test('four clients of a thread connect in each turn of the event loop, in their order', async () => {
  const started: number[] = [];
  for (let n = 0; n < 10; n++) {
    const turn = turnToConnect();
    if (turn === null) started.push(n);
    else void turn.then(() => started.push(n));
  }
  const counts = [started.length];
  for (let turn = 0; turn < 3; turn++) {
    await setImmediate();
    counts.push(started.length);
  }
  expect(counts).toEqual([4, 8, 10, 10]);
  expect(started).toEqual(started.toSorted((a, b) => a - b));
  expect(turnToConnect()).toBeNull();
});
