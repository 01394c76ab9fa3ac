import { expect, test } from '@jest/globals';

import { heaviest, type Measurements, merged, rowsOf } from './caller-rows.ts';

const quiet: Measurements = { loads: [], busyShare: 0, connections: new Map(), connectionsMax: 100, additions: [] };
const load = (caller: string, timeShare: number, callsPerSecond = 1, writtenBytes = 0) => ({
  caller,
  timeShare,
  callsPerSecond,
  writtenBytes,
  waitingBytes: 0,
});
const holding = (counts: Record<string, number>) => ({ connections: new Map(Object.entries(counts)) });

test.each<[string, string, Partial<Measurements>]>([
  ['small calls saturate the thread', 'a time', { busyShare: 1, loads: [load('a', 0.2), load('b', 0.01)] }],
  ['the only caller leaves enough time', '', { busyShare: 0.7, loads: [load('a', 0.2)] }],
  ['the member is busy with its own work', '', { busyShare: 1, loads: [load('a', 0.02)] }],
  ['three callers share a busy thread', '', { busyShare: 1, loads: ['a', 'b', 'c'].map((name) => load(name, 0.2)) }],
  ['another member causes the load', '', { busyShare: 1, loads: [load('member:2', 0.9)], ...holding({ 'member:2': 90 }) }],
  ['a fleet with one token is far from the limit', '', holding({ a: 79 })],
  ['a leak approaches the limit', 'a connections', holding({ a: 50, b: 30 })],
  ['many callers reach the limit together', '', holding({ a: 40, b: 30, c: 30 })],
])('if %s, the heavy callers are "%s"', (_why, expected, measured) => {
  const rows = rowsOf({ ...quiet, ...measured });
  expect(rows.flatMap(({ name, heavyIn }) => heavyIn.map((resource) => `${name} ${resource}`)).join()).toBe(expected);
});

test('a caller with only one high figure appears beside a thousand busier ones, and heavy callers are first', () => {
  const crowd = Array.from({ length: 1_000 }, (_, at) => load(`crowd-${at}`, 0.001, 2, 2));
  const rows = rowsOf({
    ...quiet,
    loads: [...crowd, load('writer', 0, 0, 9), load('poller', 0, 9), load('lister', 0.1)],
    ...holding({ leak: 9 }),
    additions: [{ principal: 'refused', bytes: 9, isHeavy: true }],
  });
  expect(heaviest(rows, 2).map(({ name }) => name)).toEqual(['refused', 'lister', 'crowd-0', 'poller', 'leak', 'writer']);
});

test('a caller whose figures have faded is not listed', () => {
  expect(heaviest(rowsOf({ ...quiet, loads: [load('a', 1e-9, 1e-9)] }), 5)).toEqual([]);
});

test('the figures of members add up, except the share of the time and the history that all of them count', () => {
  const additions = [{ principal: 'a', bytes: 7, isHeavy: true }];
  const rows = [0.1, 0.9].flatMap((share) =>
    rowsOf({ ...quiet, loads: [load('a', share, 2, 5)], busyShare: share, ...holding({ a: 3 }), additions }),
  );
  expect(merged(rows)).toEqual([
    {
      name: 'a',
      timeShare: 0.9,
      callsPerSecond: 4,
      connections: 6,
      writtenBytes: 10n,
      addedBytes: 7n,
      heavyIn: ['space', 'time'],
    },
  ]);
});
