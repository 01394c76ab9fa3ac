import { beforeEach, expect, test } from '@jest/globals';

import { type ReadKey, RecentReads, resultAgeMsMax } from './recent-reads.ts';

const key: ReadKey = { term: 1, place: 'aws-ssm', part: 'list' };
let nowMs: number;
let readCount: number;
let reads: RecentReads;

beforeEach(() => {
  nowMs = 0;
  readCount = 0;
  reads = new RecentReads(() => nowMs);
});

/** Reads, and returns the number of the read that the result is from, and its age. */
async function read(ageMsMax: number, of: ReadKey | null = key, itemCount = 1): Promise<readonly [number, number]> {
  const { result, ageMs } = await reads.read(of, ageMsMax, () => Promise.resolve({ itemCount, number: ++readCount }));
  return [result.number, ageMs];
}

test('a request gets an earlier result only if it accepts its age, and always learns the age', async () => {
  expect(await read(0)).toEqual([1, 0]);
  nowMs = 1_000;
  expect(await read(1_000)).toEqual([1, 1_000]);
  expect(await read(999)).toEqual([2, 0]);
  expect(await read(0)).toEqual([3, 0]);
  expect(await read(5)).toEqual([3, 0]);
});

test('no result is older than five minutes, whatever the request accepts', async () => {
  await read(0);
  nowMs = resultAgeMsMax + 1;
  expect(await read(Number.MAX_SAFE_INTEGER)).toEqual([2, 0]);
});

test.each([
  ['another term', { ...key, term: 2 }],
  ['another place', { ...key, place: 'consul-kv' }],
  ['another part of the place', { ...key, part: 'shop' }],
  ['no key', null],
])('a result is not used for %s', async (_what, other) => {
  await read(0);
  expect(await read(60_000, other)).toEqual([2, 0]);
  expect(await read(60_000)).toEqual([1, 0]);
});

test('after a change, earlier results are gone, also those of reads that were in progress', async () => {
  await read(0);
  const pending = Promise.withResolvers<{ readonly itemCount: number }>();
  const slow = reads.read({ ...key, part: 'slow' }, 0, () => pending.promise);
  reads.clear();
  pending.resolve({ itemCount: 1 });
  await slow;
  expect(await read(60_000)).toEqual([2, 0]);
  expect(await read(60_000, { ...key, part: 'slow' })).toEqual([3, 0]);
});

test('the oldest results leave first when there are more than 100,000 items, and a larger result is not kept', async () => {
  const parts = { a: { ...key, part: 'a' }, b: { ...key, part: 'b' }, c: { ...key, part: 'c' } };
  await read(0, parts.a, 50_000);
  await read(0, parts.b, 49_000);
  await read(0, parts.c, 1_000);
  expect(await read(1, parts.b)).toEqual([2, 0]);
  expect(await read(1, parts.a, 100_000)).toEqual([4, 0]);
  expect(await read(1, parts.a)).toEqual([5, 0]);
  expect(await read(1, parts.c)).toEqual([3, 0]);
});

test('a slow read does not replace the result of a later one', async () => {
  const pending = Promise.withResolvers<{ readonly itemCount: number; readonly number: number }>();
  const slow = reads.read(key, 0, () => pending.promise);
  nowMs = 1;
  await read(0);
  pending.resolve({ itemCount: 1, number: 0 });
  await slow;
  expect(await read(60_000)).toEqual([1, 0]);
});
