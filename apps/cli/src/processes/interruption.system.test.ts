import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import type { Io } from '../output/io.ts';
import { repeatedSignalMs, withInterruption } from './interruption.ts';

const io = { interrupted: new AbortController().signal } as Io;

beforeEach(() => {
  jest.useFakeTimers();
});
afterEach(() => {
  jest.useRealTimers();
});

test.each([
  ['a second signal ends the program, but not within a second after the first', true, 0],
  ['work that must clean up continues after any number of signals', false, 1],
])('%s', async (_rule, endsAtSecondSignal, listenersLater) => {
  const before = process.listenerCount('SIGINT');
  // Without a listener, a signal ends the program.
  const listeners = (): number => process.listenerCount('SIGINT') - before;
  await withInterruption(io, { endsAtSecondSignal }, async (signal) => {
    process.emit('SIGINT');
    expect(signal.aborted).toBe(true);
    await jest.advanceTimersByTimeAsync(repeatedSignalMs - 1);
    expect(listeners()).toBe(1);
    process.emit('SIGINT');
    await jest.advanceTimersByTimeAsync(1);
    expect(listeners()).toBe(listenersLater);
  });
  expect(listeners()).toBe(0);
});
