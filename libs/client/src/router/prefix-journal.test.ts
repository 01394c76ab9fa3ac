import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';

import type { Environment } from '../environments/environment.ts';
import { PrefixJournal } from './prefix-journal.ts';

const key = randomBytes(32);
const addresses = ['a:1'];
const variables: readonly object[] = [{ expireTime: new Date(1) }];
let folder: string;
let all: Map<string, Environment>;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'env-cli-journal-'));
  all = new Map();
});
afterEach(() => rmSync(folder, { recursive: true }));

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
}, 60_000);

test('a write after a hole in the file is not lost', async () => {
  const journal = opened();
  const before = await save(journal, { a: 'old', b: 'old' });
  await save(journal, { a: 'lost', b: 'lost' });
  writeFileSync(journal.path, readFileSync(journal.path).fill(0, before + 20, before + 40));
  const next = opened();
  expect(await loaded(next)).toBe('old,old');
  await save(next, { a: 'new', b: 'new' });
  expect(await loaded()).toBe('new,new');
});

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
