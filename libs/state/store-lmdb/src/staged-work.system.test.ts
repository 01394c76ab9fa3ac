import { afterEach, beforeEach, expect, test } from '@jest/globals';

import type { StoreFailed } from './store-failed.ts';
import { StoreReader } from './store-reader.ts';
import type { Store } from './store.ts';
import { alwaysBuffered, applyEntry, differenceAfter, openTestState, readPosition } from './testing/fixture.ts';
import { temporaryDirectory } from './testing/temporary.ts';

let directory: string;
let store: Store;
let reader: StoreReader;
let failures: StoreFailed[];

beforeEach(async () => {
  directory = temporaryDirectory();
  failures = [];
  store = await openTestState(directory, { writeBuffer: alwaysBuffered, onFailure: (failure) => failures.push(failure) });
  reader = new StoreReader(store.path);
});

afterEach(async () => {
  await reader.close();
  await store.abandon();
});

function stage(from: number, to: number): void {
  for (let index = from; index <= to; index++) store.stage((tables) => applyEntry(tables, index));
}

function publishedIndex(): number {
  return reader.snapshot(readPosition).appliedIndex;
}

test('readers and pins see staged work only after it is published, also in later turns of the event loop', async () => {
  stage(1, 10);
  const pin = store.pin();
  stage(11, 50);
  await new Promise((resolve) => setImmediate(resolve));
  stage(51, 100);
  expect(reader.snapshot((tables) => differenceAfter(tables, 10))).toBeNull();
  expect(differenceAfter(pin.tables, 10)).toBeNull();
  pin.release();
  store.publish();
  expect(reader.snapshot((tables) => differenceAfter(tables, 100))).toBeNull();
});

test.each<[string, () => unknown]>([
  ['a snapshot', () => store.snapshot(() => undefined)],
  ['a pin', () => store.pin().release()],
  ['a checkpoint', () => store.checkpointNow()],
  ['a transaction', () => store.transact(() => undefined)],
])('%s publishes the staged work', async (_operation, run) => {
  stage(1, 3);
  expect(publishedIndex()).toBe(0);
  await run();
  expect(publishedIndex()).toBe(3);
});

test('staged work makes a checkpoint due', () => {
  expect([store.checkpointDue(0), store.checkpointDue(5_000)]).toEqual([false, false]);
  stage(1, 1);
  expect(store.checkpointDue(5_000)).toBe(true);
});

test.each<[string, () => Promise<void>, number]>([
  ['a graceful shutdown keeps', () => store.stop(), 9],
  ['a crash undoes', () => store.abandon(), 5],
])('%s work that was staged during a checkpoint', async (_end, end, expected) => {
  stage(1, 5);
  const checkpoint = store.checkpointNow();
  stage(6, 9);
  expect((await checkpoint).appliedIndex).toBe(5);
  await reader.close();
  await end();
  store = await openTestState(directory);
  expect(store.snapshot((tables) => differenceAfter(tables, expected))).toBeNull();
});

test('work that throws after other staged work publishes neither, and makes the store unusable', () => {
  stage(1, 2);
  expect(() =>
    store.stage((tables) => {
      applyEntry(tables, 3);
      throw new Error('a broken invariant');
    }),
  ).toThrow('a broken invariant');
  expect(failures).toEqual([]);
  expect(() => store.publish()).toThrow('the staged work of the store was lost');
  expect(() => stage(3, 3)).toThrow('the staged work of the store was lost');
  expect(publishedIndex()).toBe(0);
});
