import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { describeWhere } from '../../support/capability.ts';
import { buildPorcupine } from './porcupine.ts';
import { longestFailure, longestGap, type StrongRead } from './strong-reads.ts';
import { exitOfRemoved, Swap } from './swap.ts';

const porcupine = await buildPorcupine();
const checker = typeof porcupine === 'string' ? porcupine : '';
/** Pause between two operations of a client. It leaves processor time to start members. */
const pauseMs = 60;

/** A read with the given result. */
const read = (reader: string, startMs: number, endMs: number, how: 'ok' | 'failed'): StrongRead => ({
  reader,
  startMs,
  endMs,
  failure: how === 'failed' ? 'because' : null,
});

test('a period of failures starts with the first failed read and ends with the next successful read of the same reader', () => {
  const reads = [
    read('a', 0, 10, 'ok'),
    read('a', 20, 50, 'failed'),
    read('b', 30, 40, 'ok'),
    read('a', 60, 90, 'failed'),
    read('a', 100, 110, 'ok'),
    read('b', 120, 150, 'failed'),
  ];
  expect(longestFailure(reads)).toEqual({ reader: 'a', startMs: 20, lengthMs: 90, failure: 'because' });
  expect(longestGap(reads)).toEqual({ reader: 'a', startMs: 10, lengthMs: 100, failure: null });
  expect(longestFailure(reads.filter(({ reader }) => reader === 'b'))).toEqual({
    reader: 'b',
    startMs: 120,
    lengthMs: 30,
    failure: 'because',
  });
  expect(longestFailure(reads.filter(({ failure }) => failure === null))).toBeNull();
});

describeWhere('the replacement of all five members under load', typeof porcupine === 'string' ? null : porcupine.missing, () => {
  let swap: Swap;
  beforeAll(async () => {
    swap = await Swap.start({ seed: 1, pauseMs });
  });
  afterAll(() => swap?.close());

  test('two members at a time can be replaced until all five are new, and the old members learn that they were removed', async () => {
    const removed = await swap.swapAll(2);
    expect(await swap.memberIds()).toEqual([6, 7, 8, 9, 10]);
    expect(removed.map(({ memberId }) => memberId).toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5]);
    for (const { memberId, code, lastLog: log } of removed)
      expect({ code, said: log }).toEqual({
        code: exitOfRemoved,
        said: expect.stringContaining(`member ${memberId} was removed from the cluster`),
      });
  }, 240_000);

  test('while all members are replaced, no acknowledged write is lost or duplicated, and the history is linearizable', async () => {
    expect(await swap.violations(checker)).toEqual([]);
    expect(swap.workload.counts.written).toBeGreaterThan(100);
    const successful = swap.reads.made.filter(({ failure }) => failure === null);
    const readers = [
      'the SDK at the leader',
      'the SDK where it is',
      ...Array.from({ length: 10 }, (_, at) => `member ${at + 1}`),
    ];
    for (const reader of readers) expect(successful.filter((one) => one.reader === reader).length).toBeGreaterThan(10);
  });
});
