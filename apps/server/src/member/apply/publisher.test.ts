import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { ReadSignal } from '../threads/read-signal.ts';
import { batchesAfterRead, Publisher, stagedMsMax } from './publisher.ts';

let reads: ReadSignal;
let publisher: Publisher;
let dueCount: number;

beforeEach(() => {
  jest.useFakeTimers();
  reads = new ReadSignal();
  dueCount = 0;
  publisher = new Publisher(new ReadSignal(reads.memory), () => dueCount++);
});

afterEach(() => {
  jest.useRealTimers();
});

/** Stages batches, and returns for each whether it must be published at once. */
function stage(count: number): boolean[] {
  return Array.from({ length: count }, () => publisher.mustPublish(false));
}

test('the first batch after a pause is published at once, and the following ones together after a short delay', () => {
  expect(stage(3)).toEqual([true, false, false]);
  jest.advanceTimersByTime(stagedMsMax - 1);
  expect(stage(1)).toEqual([false]);
  expect(dueCount).toBe(0);
  jest.advanceTimersByTime(1);
  expect(dueCount).toBe(1);
  expect(stage(1)).toEqual([false]);
  jest.advanceTimersByTime(2 * stagedMsMax);
  expect(dueCount).toBe(2);
  expect(jest.getTimerCount()).toBe(0);
  expect(stage(1)).toEqual([true]);
});

test('an urgent batch is published at once, together with the staged ones', () => {
  stage(2);
  expect(publisher.mustPublish(true)).toBe(true);
  jest.advanceTimersByTime(stagedMsMax);
  expect(dueCount).toBe(0);
});

test('a limited number of batches after a read is published at once', () => {
  stage(2);
  reads.set();
  expect(stage(batchesAfterRead)).not.toContain(false);
  expect(stage(1)).toEqual([false]);
});

test('a request publishes the staged batches once', () => {
  stage(2);
  publisher.flush();
  expect(dueCount).toBe(1);
  publisher.flush();
  jest.advanceTimersByTime(stagedMsMax);
  expect(dueCount).toBe(1);
});

test('a publisher that was reset publishes nothing', () => {
  stage(2);
  publisher.reset();
  publisher.flush();
  expect([dueCount, jest.getTimerCount()]).toEqual([0, 0]);
});
