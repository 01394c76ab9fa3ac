import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { MemberId } from '@env-cli/raft';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { SpoolCache } from './spool-cache.ts';

const [member2, member3, member4, member5] = [2, 3, 4, 5] as [MemberId, MemberId, MemberId, MemberId];

let folder: string;
let cache: SpoolCache;
let appliedIndex: number;
/** Number of copies that were requested from the apply thread. */
let requestCount: number;

beforeEach(() => {
  folder = useFolder();
  createCache(60_000);
});
afterEach(() => {
  cache.close();
});

function createCache(retentionMs: number): void {
  requestCount = 0;
  cache = new SpoolCache({ request: () => void requestCount++, appliedIndex: () => appliedIndex, retentionMs });
}

/** Completes a copy with one byte per index. */
async function copied(index: number): Promise<void> {
  const path = join(folder, String(index));
  writeFileSync(path, new Uint8Array(index));
  await cache.onSpooled({ kind: 'spooled', path, index, term: 1 });
}

/** Returns the indexes of the existing copies. */
const existingCopies = (): string[] => readdirSync(folder).toSorted((a, b) => Number(a) - Number(b));

test('a waiting member gets a copy that is sufficient for it, even if others need a newer one', async () => {
  appliedIndex = 10;
  const first = cache.acquire(member2, 10);
  appliedIndex = 20;
  const second = cache.acquire(member3, 20);
  const third = cache.acquire(member4, 5);
  await copied(10);
  const [forMember2, forMember4] = await Promise.all([first, third]);
  expect([forMember2.index, forMember4.index, requestCount, existingCopies()]).toEqual([10, 10, 2, ['10']]);
  expect(await forMember4.file.readAt(0, 100)).toHaveLength(10);
  await copied(20);
  expect((await second).index).toBe(20);
  forMember2.release(true);
  expect(existingCopies()).toEqual(['10', '20']);
  forMember4.release(true);
  expect(existingCopies()).toEqual(['20']);
});

test('a failed copy is reported to all waiting members', async () => {
  appliedIndex = 10;
  const waiting = [member2, member3].map((member) => cache.acquire(member, 10));
  await cache.onSpooled({ kind: 'spool-failed', problem: 'the disk is full' });
  await Promise.all(waiting.map((each) => expect(each).rejects.toThrow('the state could not be copied: the disk is full')));
  // The next request starts another copy.
  const [lent] = await Promise.all([cache.acquire(member4, 10), copied(10)]);
  expect([lent.index, requestCount]).toEqual([10, 2]);
});

test('a member gets the newest copy, even if an older one is sufficient', async () => {
  appliedIndex = 10;
  const [older] = await Promise.all([cache.acquire(member2, 10), copied(10)]);
  appliedIndex = 20;
  await Promise.all([cache.acquire(member3, 20), copied(20)]);
  expect((await cache.acquire(member4, 5)).index).toBe(20);
  expect(requestCount).toBe(2);
  older.release(true);
  expect(existingCopies()).toEqual(['20']);
});

test('an interrupted copy is kept for its member, even if there is a newer one', async () => {
  appliedIndex = 10;
  const [part] = await Promise.all([cache.acquire(member2, 10), copied(10)]);
  part.release(false);
  appliedIndex = 20;
  const [newer] = await Promise.all([cache.acquire(member3, 20), copied(20)]);
  expect(existingCopies()).toEqual(['10', '20']);
  const rest = await cache.acquire(member2, 10);
  expect(rest.id).toEqual(part.id);
  // Other members get the newest copy.
  expect((await cache.acquire(member5, 10)).id).toEqual(newer.id);
  rest.release(true);
  expect(existingCopies()).toEqual(['20']);
});

test('an interrupted copy is deleted when its member needs a newer one', async () => {
  appliedIndex = 10;
  const [part] = await Promise.all([cache.acquire(member2, 10), copied(10)]);
  part.release(false);
  appliedIndex = 20;
  await Promise.all([cache.acquire(member2, 20), copied(20)]);
  expect(existingCopies()).toEqual(['20']);
});

test('an interrupted copy is deleted after a timeout', async () => {
  cache.close();
  createCache(1);
  appliedIndex = 10;
  const [part] = await Promise.all([cache.acquire(member2, 10), copied(10)]);
  part.release(false);
  expect(existingCopies()).toEqual(['10']);
  while (existingCopies().length > 0) await new Promise((resolve) => setImmediate(resolve));
});

test('a stopped cache deletes all copies and rejects all waiting members', async () => {
  appliedIndex = 10;
  const [lent] = await Promise.all([cache.acquire(member2, 10), copied(10)]);
  appliedIndex = 20;
  const waiting = cache.acquire(member3, 20);
  const copying = copied(20);
  cache.close();
  await expect(waiting).rejects.toThrow('this member is stopping');
  await expect(cache.acquire(member4, 5)).rejects.toThrow('this member is stopping');
  await copying;
  lent.release(false);
  expect(existingCopies()).toEqual([]);
});
