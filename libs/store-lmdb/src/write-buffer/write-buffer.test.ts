import { describe, expect, test } from '@jest/globals';
import type { ReadTables, RowRange, Tables } from '@env-cli/keyspace';
import { hexOf } from '@env-cli/support';

import { LmdbEnvironment } from '../lmdb-environment.ts';
import type { Store } from '../store.ts';
import { StoreReader } from '../store-reader.ts';
import { alwaysBuffered, openTestState } from '../testing/fixture.ts';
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
      for (let life = 0; life < 3; life++) {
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
              if (random(4) === 0) expect(wrongRead(tables, next, randomKey, random)).toBeNull();
              if (fails) throw new RangeError('planned');
            });
            model = next;
          } catch (error) {
            if (!(error instanceof RangeError)) throw error;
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
    60_000,
  );
});

describe('the size of the write buffer', () => {
  test.each([
    ['random keys', (random: (below: number) => number) => random(20_000)],
    ['ascending keys', (_random: unknown, n: number) => 1_000_000 + n],
    ['descending keys', (_random: unknown, n: number) => 9_000_000 - n],
  ])(
    'the buffer stays below a third of its table under a constant load of %s',
    async (_name, nextKey) => {
      const store = await openTestState(temporaryDirectory());
      const [random, model] = [randomOf(5), new Map<string, string>()];
      let shareMax = 0;
      for (let n = 0; n < 60_000;) {
        const keys = Array.from({ length: 100 }, () => keyOf(nextKey(random, n++))).toSorted();
        store.transact((tables) =>
          change(
            tables,
            model,
            keys.map((key) => [key, `${n}`.padEnd(200, '.')]),
          ),
        );
        // A page of the table is at least half full.
        if (model.size > 10_000) shareMax = Math.max(shareMax, store.bufferedBytes / (2 * 230 * model.size));
      }
      expect(shareMax).toBeGreaterThan(0.02);
      expect(shareMax).toBeLessThan(1 / 3);
      expect(store.snapshot((tables) => hasAllRows(tables, model))).toBe(true);
      await store.abandon();
    },
    60_000,
  );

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

describe('when changes are buffered', () => {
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
