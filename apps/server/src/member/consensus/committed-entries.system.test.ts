import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import type { Entry, Index, Term } from '@env-cli/raft';

import { CommittedEntries, delayedBytesMax, delayMs } from './committed-entries.ts';

let sent: number[][];
let committed: CommittedEntries;

beforeEach(() => {
  jest.useFakeTimers();
  sent = [];
  committed = new CommittedEntries((entries) => sent.push(entries.map(({ index }) => index)));
  // Entries are delayed only after other entries.
  committed.add([entry(0)]);
  committed.flush(false);
  sent = [];
});

afterEach(() => {
  jest.useRealTimers();
});

function entry(index: number, bytes = 10): Entry {
  return { index: index as Index, term: 1 as Term, kind: 'command', data: new Uint8Array(bytes) };
}

test('entries that a call needs are sent at once, together with delayed ones', () => {
  committed.add([entry(1)]);
  committed.flush(false);
  expect(sent).toEqual([]);
  committed.add([entry(2)]);
  committed.flush(true);
  expect(sent).toEqual([[1, 2]]);
  jest.advanceTimersByTime(delayMs);
  committed.flush(true);
  expect(sent).toEqual([[1, 2]]);
});

test('other entries are sent together after a short delay', () => {
  for (let index = 1; index <= 3; index++) {
    committed.add([entry(index)]);
    committed.flush(false);
    jest.advanceTimersByTime(delayMs / 4);
  }
  expect(sent).toEqual([]);
  jest.advanceTimersByTime(delayMs / 4);
  expect(sent).toEqual([[1, 2, 3]]);
});

test('the first entries after a pause are not delayed', () => {
  jest.advanceTimersByTime(delayMs);
  committed.add([entry(1)]);
  committed.flush(false);
  expect(sent).toEqual([[1]]);
});

test('many bytes are not delayed', () => {
  committed.add([entry(1, delayedBytesMax)]);
  committed.flush(false);
  expect(sent).toEqual([[1]]);
});

test('a closed queue sends nothing', () => {
  committed.add([entry(1)]);
  committed.flush(false);
  committed.close();
  jest.advanceTimersByTime(delayMs);
  expect(sent).toEqual([]);
});
