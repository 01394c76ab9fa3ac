import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { silentContext } from '../testing/silent-context.ts';
import { WorkQueue } from './work-queue.ts';

interface Turn {
  readonly key: string;
  readonly promise: Promise<number | null>;
  readonly resolve: (againAfterMs: number | null) => void;
  readonly reject: (error: Error) => void;
}

const context = silentContext(new AbortController().signal);
let turns: Turn[];
let queue: WorkQueue;

beforeEach(() => {
  jest.useFakeTimers();
  turns = [];
  queue = new WorkQueue(context, 'tests', (key) => {
    turns.push({ key, ...Promise.withResolvers<number | null>() });
    return turns.at(-1)!.promise;
  });
});
afterEach(() => {
  jest.useRealTimers();
});

async function keysAfter(ms: number): Promise<string> {
  await jest.advanceTimersByTimeAsync(ms);
  return turns.map(({ key }) => key).join('');
}

test('events during the turn of a key cause one more turn afterwards', async () => {
  for (const key of 'aaab') queue.add(key);
  expect(await keysAfter(0)).toBe('ab');
  turns[0]!.resolve(null);
  expect(await keysAfter(0)).toBe('aba');
  turns[2]!.resolve(null);
  expect(await keysAfter(3_600_000)).toBe('aba');
});

test('at most eight keys have their turn at the same time', async () => {
  for (const key of 'abcdefghij') queue.add(key);
  turns[0]!.resolve(null);
  expect(await keysAfter(0)).toBe('abcdefghi');
});

test('a key returns after a failure, and after the delay that it requested', async () => {
  for (const key of 'ab') queue.add(key);
  turns[0]!.resolve(5000);
  turns[1]!.reject(new Error('unreachable'));
  expect([await keysAfter(0), await keysAfter(250), await keysAfter(4750)]).toEqual(['ab', 'abb', 'abba']);
});
