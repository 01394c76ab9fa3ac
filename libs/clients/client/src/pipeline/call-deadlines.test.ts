import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { boundsFrom } from '../calls/bounds.ts';
import { CallDeadlines } from './call-deadlines.ts';
import type { PendingCall } from './pending-call.ts';

let expired: PendingCall[];
let deadlines: CallDeadlines;

beforeEach(() => {
  jest.useFakeTimers();
  expired = [];
  deadlines = new CallDeadlines((call) => {
    expired.push(call);
    settle(call);
  });
});
afterEach(() => void jest.useRealTimers());

function start(timeoutMs: number, signal?: AbortSignal): PendingCall {
  const call = { bounds: boundsFrom(timeoutMs, signal), state: 'sent' } as PendingCall;
  call.unbind = deadlines.add(call);
  return call;
}

function settle(call: PendingCall): void {
  call.state = 'settled';
  call.unbind();
}

test('calls with the same deadline share a timer, and only unsettled ones expire', () => {
  const [first, second, later] = [start(100), start(100), start(200)];
  expect(jest.getTimerCount()).toBe(2);
  settle(first);
  jest.advanceTimersByTime(99);
  expect(expired).toEqual([]);
  jest.advanceTimersByTime(1);
  expect(expired).toEqual([second]);
  jest.advanceTimersByTime(100);
  expect(expired).toEqual([second, later]);
});

test('the timer ends with the last call, and a further call with the same deadline gets a new one', () => {
  for (const call of [start(100), start(100)]) settle(call);
  expect(jest.getTimerCount()).toBe(0);
  const call = start(100);
  jest.advanceTimersByTime(100);
  expect(expired).toEqual([call]);
});

test('a signal ends only its own call', () => {
  const controller = new AbortController();
  const [, cancelled] = [start(100), start(100, controller.signal)];
  controller.abort();
  expect(expired).toEqual([cancelled]);
});

test('a settled call without a deadline leaves the memory while another one waits', async () => {
  jest.useRealTimers();
  const waiting = start(Infinity);
  const settled = new WeakRef(start(Infinity));
  settle(settled.deref()!);
  // A WeakRef keeps its target alive until the end of the current turn.
  await new Promise((resolve) => setImmediate(resolve));
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  expect([settled.deref(), waiting.state]).toEqual([undefined, 'sent']);
});
