import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import type { Environment } from '../environments/environment.ts';
import { PrefixJournal } from './prefix-journal.ts';

const key = randomBytes(32);
const addresses = ['a:1'];
const variables: readonly object[] = [{ expireTime: new Date(1) }];
let folder: string;
let all: Map<string, Environment>;

beforeEach(() => {
  folder = useFolder();
  all = new Map();
});
afterEach(() => {
  jest.useRealTimers();
});

const opened = (given: Uint8Array = key): PrefixJournal =>
  new PrefixJournal(folder, given, { namespace: 'default', name: 'p/', isPrefix: true });

/** Returns the size of the file. */
async function save(
  journal: PrefixJournal,
  descriptions: Readonly<Record<string, string>>,
  removed: readonly string[] = [],
): Promise<number> {
  const changed = Object.entries(descriptions).map(([name, description]) => ({ name, description, variables }) as Environment);
  for (const environment of changed) all.set(environment.name, environment);
  for (const name of removed) all.delete(name);
  journal.save(all, { changed, removed }, { history: 'h', addresses, confirmedMs: 1 });
  await journal.flush();
  return statSync(journal.path).size;
}

async function loaded(journal: PrefixJournal = opened()): Promise<string> {
  return [...((await journal.load(addresses))?.environments.values() ?? [])].map(({ description }) => description).join();
}

test('a write that a power loss ends at any byte leaves the whole previous state', async () => {
  const journal = opened();
  const before = await save(journal, { a: 'old', b: 'old' });
  const after = await save(journal, { a: 'new', b: 'new' });
  expect(await loaded()).toBe('new,new');
  for (let size = after - 1; size >= before; size--) {
    truncateSync(journal.path, size);
    expect([size, await loaded()]).toEqual([size, 'old,old']);
  }
});

test('after a power loss, zeros can take the place of the last write, and the next write is not lost', async () => {
  const journal = opened();
  const before = await save(journal, { a: 'old', b: 'old' });
  await save(journal, { a: 'lost', b: 'lost' });
  const whole = readFileSync(journal.path);
  for (const from of [before, before + 20, whole.length - 20]) {
    writeFileSync(journal.path, Buffer.from(whole).fill(0, from));
    const next = opened();
    expect(await loaded(next)).toBe('old,old');
    await save(next, { a: 'new', b: 'new' });
    expect(await loaded()).toBe('new,new');
  }
});

test('no flipped bit yields an earlier state', async () => {
  const journal = opened();
  for (const a of ['1', '2', '3']) await save(journal, { a });
  const whole = readFileSync(journal.path);
  const lengthBytes = new Set<number>();
  for (let at = 0; at < whole.length; at += 4 + whole.readUInt32BE(at))
    for (const byte of [0, 1, 2, 3]) lengthBytes.add(at + byte);
  const results = new Set<string>();
  for (let bit = 0; bit < whole.length * 8; bit++) {
    if (!lengthBytes.has(bit >> 3) && bit % 61 !== 0) continue;
    const damaged = Buffer.from(whole);
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    writeFileSync(journal.path, damaged);
    const next = opened();
    results.add((await loaded(next)) || next.problem!.replace(/.*: /, ''));
  }
  expect([...results]).toEqual(['it is damaged, or was encrypted with another key']);
});

test.each([
  ['a removed variable', [], false],
  ['a replaced secret', [{ name: 'KEY', value: 'new', secret: true }], false],
  ['a value that a secret replaces', [{ name: 'KEY', value: 'new', secret: true }], true],
])('%s leaves the file', async (_what, after, wasPlain) => {
  const journal = opened();
  const sizeWith = async (list: readonly object[]): Promise<number> => {
    const environment = { name: 'a', variables: list } as Environment;
    journal.save(
      new Map([['a', environment]]),
      { changed: [environment], removed: [] },
      { history: 'h', addresses, confirmedMs: 1 },
    );
    await journal.flush();
    return statSync(journal.path).size;
  };
  await sizeWith([{ name: 'KEY', value: 'x'.repeat(1000), secret: !wasPlain }]);
  expect(await sizeWith(after)).toBeLessThan(1000);
});

test.each(['a minute', 'a shutdown', 'a crash'])(
  'a large file appends replaced secrets, and loses them after %s',
  async (event) => {
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
    let journal = opened();
    const rotate = async (value: string): Promise<number> => {
      const environment = {
        name: 'a',
        description: value,
        variables: [{ name: 'KEY', value, secret: true }] as object,
      } as Environment;
      journal.save(
        all.set('a', environment),
        { changed: [environment], removed: [] },
        { history: 'h', addresses, confirmedMs: 1 },
      );
      await journal.savingOf('a');
      return statSync(journal.path).size;
    };
    await save(journal, { large: 'x'.repeat(100_000) });
    await rotate('1');
    const first = readFileSync(journal.path);
    for (const value of ['2', '3', '4']) expect(await rotate(value)).toBeGreaterThan(first.length);
    expect(readFileSync(journal.path).subarray(0, first.length).equals(first)).toBe(true);

    if (event === 'a crash') await (journal = opened()).load(addresses);
    if (event === 'a minute') {
      jest.advanceTimersByTime(60_000);
      jest.useRealTimers();
      await until(() => statSync(journal.path).size <= first.length);
    } else await journal.flush();
    expect(statSync(journal.path).size).toBeLessThanOrEqual(first.length);
    expect((await opened().load(addresses))?.environments.get('a')?.description).toBe('4');
  },
);

test('a change appends only itself, the file stays bounded, and a removed environment leaves it', async () => {
  const large = 'secret'.repeat(10_000);
  const first = await save(opened(), { a: large, b: '1' });
  const journal = opened();
  await journal.load(addresses);
  const before = readFileSync(journal.path);
  expect(before.includes('secret')).toBe(false);
  expect((await save(journal, { b: '2' })) - first).toBeLessThan(300);
  expect(readFileSync(journal.path).subarray(0, first).equals(before)).toBe(true);
  for (let count = 0; count < 6; count++) expect(await save(journal, { a: large })).toBeLessThan(5 * first);
  expect(await save(journal, {}, ['a'])).toBeLessThan(300);
  expect(await loaded()).toBe('2');
});

test('a journal needs its key and one of its addresses, and its removal includes interrupted writes', async () => {
  const journal = opened();
  await save(journal, { a: '1' });
  expect([await opened(randomBytes(32)).load(addresses), await opened().load(['b:1'])]).toEqual([null, null]);
  writeFileSync(`${journal.path}.00.tmp`, '');
  journal.remove();
  await journal.flush();
  expect(readdirSync(folder)).toEqual([]);
});

test('a loaded variable has its expiry as a date', async () => {
  await save(opened(), { a: '1' });
  expect((await opened().load(addresses))?.environments.get('a')?.variables).toEqual(variables);
});
