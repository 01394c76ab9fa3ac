import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { ReadSignal } from '../threads/read-signal.ts';
import { promptMsAfterRead, Publisher, stagedMax, stagedMsMin, stagedMsPerRow } from './publisher.ts';

let reads: ReadSignal;
let publisher: Publisher;
let dueCount: number;
let staged: { rows: number; bytes: number };

beforeEach(() => {
  jest.useFakeTimers();
  reads = new ReadSignal();
  dueCount = 0;
  staged = { rows: 0, bytes: 0 };
  const onDue = (): void => {
    dueCount++;
    staged = { rows: 0, bytes: 0 };
  };
  publisher = new Publisher({ reads: new ReadSignal(reads.memory), staged: () => staged, nowMs: () => Date.now(), onDue });
});

afterEach(() => {
  jest.useRealTimers();
});

/** Stages batches, and returns for each whether it must be published at once. */
function stage(count: number, { rows = 2, bytes = 100 } = {}): boolean[] {
  return Array.from({ length: count }, () => {
    staged = { rows: staged.rows + rows, bytes: staged.bytes + bytes };
    const isDue = publisher.mustPublish(false);
    if (isDue) staged = { rows: 0, bytes: 0 };
    return isDue;
  });
}

test('the first batch after a pause is published at once, and the following ones together after a short delay', () => {
  expect(stage(3)).toEqual([true, false, false]);
  jest.advanceTimersByTime(stagedMsMin - 1);
  expect(stage(1)).toEqual([false]);
  expect(dueCount).toBe(0);
  jest.advanceTimersByTime(1);
  expect(dueCount).toBe(1);
  expect(stage(1)).toEqual([false]);
  jest.advanceTimersByTime(2 * stagedMsMin);
  expect(dueCount).toBe(2);
  expect(jest.getTimerCount()).toBe(0);
  expect(stage(1)).toEqual([true]);
});

test('an urgent batch is published at once, together with the staged ones', () => {
  stage(2);
  expect(publisher.mustPublish(true)).toBe(true);
  jest.advanceTimersByTime(stagedMsMin);
  expect(dueCount).toBe(0);
});

test('batches are published at once for a short time after a read', () => {
  stage(2);
  reads.set();
  expect(stage(50)).not.toContain(false);
  jest.advanceTimersByTime(promptMsAfterRead - 1);
  expect(stage(2)).toEqual([true, true]);
  jest.advanceTimersByTime(1);
  expect(stage(2)).toEqual([true, false]);
});

test('a burst of rows stays staged for a time that is proportional to its size', () => {
  stage(1);
  stage(1, { rows: 400 });
  jest.advanceTimersByTime(400 * stagedMsPerRow - 1);
  expect(dueCount).toBe(0);
  jest.advanceTimersByTime(1);
  expect(dueCount).toBe(1);
});

test('a small batch after a large one waits only for the short delay', () => {
  expect([...stage(1, { rows: 4_000 }), ...stage(1)]).toEqual([true, false]);
  jest.advanceTimersByTime(stagedMsMin);
  expect(dueCount).toBe(1);
});

test.each([
  // load, rows in each 50 ms, commits in 5 s
  ['a high load shares a transaction for a second', 500, 5],
  ['a low load is published at once', 20, 100],
])('%s', (_load, rows, commits) => {
  let promptCount = 0;
  for (let ms = 0; ms < 5 * stagedMax.ms; ms += 50) {
    promptCount += Number(stage(1, { rows })[0]);
    jest.advanceTimersByTime(50);
  }
  expect(promptCount + dueCount).toBe(commits);
});

test.each([
  ['rows', { rows: stagedMax.rows / 2 }],
  ['bytes', { bytes: stagedMax.bytes / 2 }],
])('a transaction is published when it reaches its limit of %s', (_limit, half) => {
  stage(1);
  expect(stage(3, half)).toEqual([false, true, false]);
});

test('a request publishes the staged batches once', () => {
  stage(2);
  publisher.flush();
  expect(dueCount).toBe(1);
  publisher.flush();
  jest.advanceTimersByTime(stagedMsMin);
  expect(dueCount).toBe(1);
});

test('a publisher that was reset publishes nothing', () => {
  stage(2);
  publisher.reset();
  publisher.flush();
  expect([dueCount, jest.getTimerCount()]).toEqual([0, 0]);
});
