import { beforeEach, expect, test } from '@jest/globals';

import type { CallContext } from '../admission/call-context.ts';
import { freshMsMax, pollMsMax, ReadMemory, wholeRead } from './read-memory.ts';

let nowMs: number;
let memory: ReadMemory;

beforeEach(() => {
  nowMs = 1;
  memory = new ReadMemory({ readsMax: 100, callerReadsMax: 10 }, () => nowMs);
});

function read(principal: string, name: string, revision = 1, request = wholeRead, port = 1): void {
  const context = { principal, forwardedBy: null, viaRegion: null, clientAddress: () => `::ffff:10.0.0.1:${port}` };
  memory.note(memory.readerOf(context as CallContext)!, 'default', name, revision, request);
}

const place = (name: string) => ({ namespace: 'default', name });
const readsOf = (name: string): string[] =>
  [...memory.readsOf(place(name))].map(({ caller, kind, revision }) => `${caller.principal} ${caller.host} ${kind} ${revision}`);

test('the connections of a caller share one read, which an earlier revision does not lower', () => {
  for (const [port, revision] of [3, 7, 5].entries()) read('ann', 'a', revision, wholeRead, port);
  expect([readsOf('a'), memory.count]).toEqual([['ann 10.0.0.1 whole 7'], 1]);
});

test('each connection has its own poll, which ends after 10 s and then takes no space', () => {
  const poll = { variables: [], unlessRevision: 3n };
  read('ann', 'a', 3, poll, 1);
  nowMs += pollMsMax;
  read('ann', 'a', 7, poll, 2);
  expect(readsOf('a')).toEqual(['ann 10.0.0.1 whole 7', 'ann 10.0.0.1 poll 3', 'ann 10.0.0.1 poll 7']);
  nowMs += 1;
  expect(readsOf('a')).toEqual(['ann 10.0.0.1 whole 7', 'ann 10.0.0.1 poll 7']);
  memory.sweep();
  nowMs += pollMsMax;
  memory.sweep();
  expect(memory.count).toBe(1);
});

test('a flood of one caller evicts no read, and marks only the environments whose reads it loses', () => {
  read('ann', 'a');
  for (let n = 0; n < 1000; n++) read('flood', `e${n}`);
  memory.sweep();
  expect([memory.count, readsOf('a').length]).toEqual([11, 1]);
  expect(['a', 'e9', 'e10'].map((name) => memory.hasLost(place(name)))).toEqual([false, false, true]);
  nowMs += freshMsMax + 1;
  memory.sweep();
  read('flood', 'e10');
  expect([readsOf('a').length, readsOf('e10').length, memory.hasLost(place('e10'))]).toEqual([1, 1, false]);
});

test('a full memory keeps its fresh reads and marks the loss, and later evicts the oldest ones', () => {
  for (let n = 0; n < 101; n++, nowMs++) read(`caller-${n}`, `e${n}`);
  memory.sweep();
  expect([memory.count, memory.hasLost(place('e100'))]).toEqual([100, true]);
  nowMs += freshMsMax;
  read('caller-0', 'e0');
  memory.sweep();
  expect([memory.count, ...['e0', 'e1', 'e10', 'e11'].map((name) => readsOf(name).length)]).toEqual([90, 1, 0, 0, 1]);
});
