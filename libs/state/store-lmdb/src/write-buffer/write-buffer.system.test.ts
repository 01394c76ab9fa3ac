import { describe, expect, test } from '@jest/globals';
import type { ReadTables, RowRange, Tables } from '@env-cli/keyspace';
import { hexOf } from '@env-cli/support';

import { LmdbEnvironment } from '../lmdb-environment.ts';
import { openState } from '../state-directory.ts';
import type { Store } from '../store.ts';
import { StoreReader } from '../store-reader.ts';
import { alwaysBuffered, openTestState, owner, readPosition } from '../testing/fixture.ts';
import { temporaryDirectory } from '../testing/temporary.ts';
import { idleMs } from './idle-drain.ts';

/** Numbers from 0 to `below` − 1 that depend only on the seed. */
function randomOf(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

const planned = new Error('a planned failure');
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Keys are not padded, so that some are prefixes of others. */
function keyOf(n: number): string {
  return `tenants/${n}`;
}

type Model = ReadonlyMap<string, string>;

/** Sets the rows in the tables and in the model. Null removes a row. */
function change(tables: Tables, model: Map<string, string>, changes: Iterable<readonly [string, string | null]>): void {
  for (const [key, value] of changes) {
    if (value === null) {
      tables.remove('environments', encoder.encode(key));
      model.delete(key);
    } else {
      tables.put('environments', encoder.encode(key), encoder.encode(value));
      model.set(key, value);
    }
  }
}

function valueOf(tables: ReadTables, key: string): string | undefined {
  const value = tables.get('environments', encoder.encode(key));
  return value && decoder.decode(value);
}

function rowsOf(tables: ReadTables, range: RowRange): string {
  return tables
    .range('environments', range)
    .map(({ key, value }) => `${decoder.decode(key)}=${decoder.decode(value)}`)
    .join();
}

function modelRows(model: Model, keys: readonly string[]): string {
  return keys.map((key) => `${key}=${model.get(key)}`).join();
}

function hasAllRows(tables: ReadTables, model: Model): boolean {
  return rowsOf(tables, { limit: model.size + 1 }) === modelRows(model, [...model.keys()].toSorted());
}

/** The first of some random reads whose result differs from the model, or null. */
function wrongRead(tables: ReadTables, model: Model, randomKey: () => string, random: (below: number) => number): string | null {
  for (let left = 10; left > 0; left--) {
    const key = randomKey();
    if (valueOf(tables, key) !== model.get(key)) return `get ${key}`;
  }
  const [from, to] = [randomKey(), randomKey()].toSorted() as [string, string];
  const [reverse, limit] = [random(2) === 0, random(40)];
  const within = [...model.keys()].filter((key) => key >= from && key < to).toSorted();
  const expected = modelRows(model, (reverse ? within.toReversed() : within).slice(0, limit));
  const found = rowsOf(tables, { from: encoder.encode(from), to: encoder.encode(to), reverse, limit });
  return found === expected ? null : `range ${from} to ${to}, reverse ${reverse}, limit ${limit}`;
}

/** The keys of a table in LMDB's file, without the write buffer. */
async function storedKeys(store: Store, table: 'buffer' | 'environments'): Promise<string[]> {
  const environment = new LmdbEnvironment(store.path, { mapBytes: 2 ** 30 });
  const keys = [...environment.tables[table].getKeys({ start: Uint8Array.of(0) })].map((key) => hexOf(key));
  await environment.close();
  return keys;
}

async function tableBytes(store: Store): Promise<number> {
  const environment = new LmdbEnvironment(store.path, { mapBytes: 2 ** 30 });
  const stats = environment.tables.environments.getStats() as { treeLeafPageCount: number; pageSize: number };
  await environment.close();
  return stats.treeLeafPageCount * stats.pageSize;
}

function drain(store: Store, fromMs: number): void {
  store.drainIfIdle(fromMs);
  for (let steps = 0; steps < 100 && (steps === 0 || store.bufferedBytes > 0); steps++) store.drainIfIdle(fromMs + idleMs);
}

/** One transaction that sets `count` different environments out of `among` in key order, like the state machine. */
function writeScattered(
  store: Store,
  model: Map<string, string>,
  random: (below: number) => number,
  count: number,
  among: number,
): void {
  const keys = new Set<string>();
  while (keys.size < count) keys.add(keyOf(random(among)));
  const value = `${random(1e9)}`.padEnd(200, '.');
  store.transact((tables) =>
    change(
      tables,
      model,
      [...keys].toSorted().map((key) => [key, value]),
    ),
  );
}

describe('the write buffer changes no result', () => {
  test.each([
    // seed, keys, threshold
    [1, 30, 0],
    [2, 600, 0],
    [3, 3000, 0],
    // Small transactions bypass the buffer, so that buffered and direct changes of a key alternate.
    [4, 600, 1],
  ])(
    'reads equal a sorted map through merges, drains, failures and restarts (seed %d, %d keys)',
    async (seed, keyCount, thresholdBytes) => {
      const directory = temporaryDirectory();
      const options = { writeBuffer: { ...alwaysBuffered, thresholdBytes } };
      const random = randomOf(seed);
      const randomKey = (): string => keyOf(random(keyCount));
      const randomValue = (): string | null => {
        const kind = random(20);
        if (kind === 0) return null;
        return kind === 1 ? '' : `${random(1e9)}`.padEnd(kind === 2 ? 1000 + random(50) : random(300), '.');
      };
      let durable = new Map<string, string>();
      let bufferedBytesMax = 0;
      for (let starts = 0; starts < 3; starts++) {
        const store = await openTestState(directory, options);
        const reader = new StoreReader(store.path);
        let model = new Map(durable);
        expect(reader.snapshot((tables) => hasAllRows(tables, model))).toBe(true);
        const [pin, pinned] = [reader.pin(), model];
        for (let step = 0; step < 150; step++) {
          const keys = Array.from({ length: 1 + random(random(3) === 0 ? 8 : 80) }, randomKey);
          const changes = (random(10) === 0 ? keys : keys.toSorted()).map((key) => [key, randomValue()] as const);
          const [next, fails] = [new Map(model), random(15) === 0];
          try {
            store.transact((tables) => {
              change(tables, next, changes);
              // A read ends the open run, so most transactions make none.
              expect(random(4) === 0 ? wrongRead(tables, next, randomKey, random) : null).toBeNull();
              if (fails) throw planned;
            });
            model = next;
          } catch (error) {
            if (error !== planned) throw error;
          }
          bufferedBytesMax = Math.max(bufferedBytesMax, store.bufferedBytes);
          const source = random(2) === 0 ? reader : store;
          expect(source.snapshot((tables) => wrongRead(tables, model, randomKey, random))).toBeNull();
          if (step !== 120) continue;
          await store.checkpointNow();
          durable = model;
        }
        expect(hasAllRows(pin.tables, pinned)).toBe(true);
        expect(store.snapshot((tables) => hasAllRows(tables, model))).toBe(true);
        await reader.close();
        await store.abandon();
      }
      expect(bufferedBytesMax).toBeGreaterThan(10_000);
    },
  );
});

describe('the size of the write buffer', () => {
  test.each([
    ['random keys', (random: (below: number) => number) => random(20_000)],
    ['ascending keys', (_random: unknown, n: number) => 1_000_000 + n],
    ['descending keys', (_random: unknown, n: number) => 9_000_000 - n],
  ])('the buffer stays below a third of its table under a constant load of %s', async (_name, nextKey) => {
    const store = await openTestState(temporaryDirectory());
    const [random, model] = [randomOf(5), new Map<string, string>()];
    let shareMax = 0;
    for (let n = 0; n < 60_000; n += 100) {
      const keys = Array.from({ length: 100 }, (_, at) => keyOf(nextKey(random, n + at))).toSorted();
      store.transact((tables) =>
        change(
          tables,
          model,
          keys.map((key) => [key, `${n}`.padEnd(200, '.')]),
        ),
      );
      if (model.size > 10_000 && n % 1000 === 0) shareMax = Math.max(shareMax, store.bufferedBytes / (await tableBytes(store)));
    }
    expect(shareMax).toBeGreaterThan(1 / 16);
    expect(shareMax).toBeLessThan(1 / 3);
    expect(store.snapshot((tables) => hasAllRows(tables, model))).toBe(true);
    await store.abandon();
  });

  test('the buffer is emptied after its load, also by the next process, and leaves no pages', async () => {
    const directory = temporaryDirectory();
    const [random, model] = [randomOf(6), new Map<string, string>()];
    const first = await openTestState(directory);
    for (let left = 40; left > 0; left--) writeScattered(first, model, random, 100, 5000);
    const { bufferedBytes } = first;
    first.drainIfIdle(0);
    first.drainIfIdle(idleMs - 1);
    expect(first.bufferedBytes).toBe(bufferedBytes);
    expect((await storedKeys(first, 'environments')).length).toBeLessThan(model.size);
    await first.stop();

    const second = await openTestState(directory, { writeBuffer: { ...alwaysBuffered, isAllowed: () => false } });
    drain(second, 0);
    expect(await storedKeys(second, 'buffer')).toEqual(['00']);
    expect(await storedKeys(second, 'environments')).toHaveLength(model.size);
    expect(second.snapshot((tables) => hasAllRows(tables, model))).toBe(true);
    await second.abandon();
  });
});

test('the largest key with the largest buffered value fits into a run', async () => {
  const store = await openTestState(temporaryDirectory());
  const model = new Map<string, string>();
  const rows = ['c', 'a', 'b', 'd', 'e', 'f'].map((letter) => [letter.repeat(1024), letter.repeat(1024)] as const);
  store.transact((tables) => change(tables, model, rows));
  expect(store.bufferedBytes).toBeGreaterThan(2048);
  expect(store.snapshot((tables) => hasAllRows(tables, model))).toBe(true);
  await store.abandon();
});

test('a process that buffers nothing drains the rows of an earlier one only as fast as it hides some', async () => {
  const directory = temporaryDirectory();
  const [random, model] = [randomOf(8), new Map<string, string>()];
  const first = await openTestState(directory);
  for (let left = 300; left > 0; left--) writeScattered(first, model, random, 100, 1_000_000);
  await first.stop();
  const second = await openState(directory, { owner, readPosition });
  const before = (await storedKeys(second, 'environments')).length;
  const newest = [...model.keys()].slice(-200).toSorted();
  second.transact((tables) =>
    change(
      tables,
      model,
      newest.map((key) => [key, 'new']),
    ),
  );
  // 200 markers have the size of 20 rows.
  expect((await storedKeys(second, 'environments')).length - before).toBeLessThan(200 + 50);
  expect(second.snapshot((tables) => hasAllRows(tables, model))).toBe(true);
  await second.abandon();
});

test.each([
  // what, position among the values of the table, new value
  ['the list of runs does not match its checksum', 0, (value: Uint8Array) => value.with(2, 77)],
  ['the index of run 1 does not match its checksum', 2, (value: Uint8Array) => value.with(1, value[1]! ^ 1)],
  ['a block ends within a row', 1, (value: Uint8Array) => value.slice(0, -1)],
  ['page 0 of run 1 is missing', 1, () => null],
])('a read of a damaged write buffer fails and names the repair: %s', async (problem, position, damaged) => {
  const store = await openTestState(temporaryDirectory());
  store.transact((tables) => change(tables, new Map(), [['shop', 'new']]));
  const environment = new LmdbEnvironment(store.path, { mapBytes: 2 ** 30 });
  const { buffer } = environment.tables;
  const { key, value } = [...buffer.getRange({ start: Uint8Array.of(0) })][position]!;
  const changed = damaged(Uint8Array.from(value));
  if (changed === null) buffer.removeSync(key);
  else buffer.putSync(key, changed);
  await environment.close();
  expect(() => store.snapshot((tables) => valueOf(tables, 'shop'))).toThrow(`damaged: ${problem}. Run 'env-cli-server repair'`);
  await store.abandon();
});

describe('when changes are buffered', () => {
  test('an import in the order of the keys bypasses the buffer', async () => {
    const store = await openTestState(temporaryDirectory(), { writeBuffer: { ...alwaysBuffered, thresholdBytes: 1 } });
    for (let n = 100_000; n < 104_000; n += 100) {
      const rows = Array.from({ length: 100 }, (_, at) => [keyOf(n + at), 'value'] as const);
      store.transact((tables) => change(tables, new Map(), rows));
    }
    expect(await storedKeys(store, 'buffer')).toEqual([]);
    await store.abandon();
  });

  test.each([
    // reason, threshold, allowed, rows in a transaction, buffered
    ['large transactions in a large table', 100_000, true, 100, true],
    ['an earlier version must be able to open the state', 0, false, 100, false],
    ['the table is small', 10_000_000, true, 100, false],
    ['the transactions are small', 100_000, true, 5, false],
  ])(
    'a change is buffered only if that is allowed and saves pages: %s',
    async (_why, thresholdBytes, isAllowed, rows, isBuffered) => {
      const store = await openTestState(temporaryDirectory(), { writeBuffer: { thresholdBytes, isAllowed: () => isAllowed } });
      const [random, model] = [randomOf(7), new Map<string, string>()];
      for (let written = 0; written < 4000; written += rows) writeScattered(store, model, random, rows, 100_000);
      expect((await storedKeys(store, 'buffer')).length > 0).toBe(isBuffered);
      await store.abandon();
    },
  );
});
