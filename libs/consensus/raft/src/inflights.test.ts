import { BrokenInvariant } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';

import { Inflights } from './inflights.ts';
import { index } from './testing/test-member.ts';

/** A window of 4 messages and 100 bytes that contains the given appends of 10 bytes. */
function windowOf(...lasts: number[]): Inflights {
  const inflights = new Inflights(4, 100);
  for (const last of lasts) inflights.add(index(last), 10);
  return inflights;
}

describe('an acknowledgement removes all appends up to its index', () => {
  const cases = [
    ['an index before the first append', 0, 3, 30],
    ['the end of the first append', 1, 2, 20],
    ['an index within an append, which stays in the window', 4, 1, 10],
    ['an index after the last append', 9, 0, 0],
  ] as const;
  test.each(cases)('an acknowledgement removes all appends up to %s', (_why, acknowledged, messages, bytes) => {
    const inflights = windowOf(1, 3, 5);
    inflights.acknowledge(index(acknowledged));
    expect([inflights.messages, inflights.bytes]).toEqual([messages, bytes]);
  });
});

describe('the window limits the number and the size of the appends', () => {
  test('the window is full with the maximum number of appends', () => {
    const inflights = windowOf(1, 2, 3);
    expect(inflights.full).toBe(false);
    inflights.add(index(4), 1);
    expect(inflights.full).toBe(true);
    expect(() => inflights.add(index(5), 1)).toThrow(BrokenInvariant);
  });

  test('the window is full with the maximum size, and the last append can exceed it', () => {
    const inflights = windowOf(1);
    inflights.add(index(2), 5000);
    expect([inflights.full, inflights.bytes]).toEqual([true, 5010]);
    inflights.acknowledge(index(2));
    expect([inflights.full, inflights.bytes]).toEqual([false, 0]);
  });
});

test('the slots of the window are reused', () => {
  const inflights = windowOf();
  for (let last = 1; last <= 50; last++) {
    inflights.add(index(last), 10);
    if (last > 3) inflights.acknowledge(index(last - 3));
    expect(inflights.messages).toBe(Math.min(last, 3));
  }
  inflights.clear();
  expect([inflights.messages, inflights.bytes, inflights.full]).toEqual([0, 0, false]);
});
