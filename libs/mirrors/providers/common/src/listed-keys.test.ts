import type { ReadCalls } from '@env-cli/outbox';
import { expect, test } from '@jest/globals';

import { ListedKeys } from './listed-keys.ts';

const calls: ReadCalls = { read: (call) => call(new AbortController().signal) };

/** A store whose pages are given, and whose listing waits for `next`. */
function storeOf(pages: readonly (readonly (readonly [string, number])[])[], next = async () => {}) {
  let listings = 0;
  const keys = new ListedKeys<number>(
    async function* () {
      listings++;
      for (const page of pages) {
        yield page;
        await next();
      }
    },
    (key) => key[0]!,
  );
  return { keys, listings: () => listings };
}

test('one listing serves all groups, also if they are read at once', async () => {
  const { keys, listings } = storeOf([
    [['a1', 1]],
    [
      ['a2', 2],
      ['b1', 3],
    ],
  ]);
  const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) => keys.group(name, calls)));
  expect([[...a!], [...b!], [...c!]]).toEqual([
    [
      ['a1', 1],
      ['a2', 2],
    ],
    [['b1', 3]],
    [],
  ]);
  expect(listings()).toBe(1);
});

test('a change during a listing is kept, although the listing can miss it', async () => {
  const { keys } = storeOf(
    [
      [
        ['a1', 1],
        ['a2', 2],
      ],
    ],
    async () => {
      keys.changed('a1', null);
      keys.changed('a3', 3);
    },
  );
  expect(await keys.refresh(calls)).toEqual([
    ['a2', 2],
    ['a3', 3],
  ]);
});

test('the known keys include changes after the listing', async () => {
  const { keys, listings } = storeOf([[['a1', 1]]]);
  await keys.refresh(calls);
  keys.changed('b1', 2);
  expect([...(await keys.group('b', calls))]).toEqual([['b1', 2]]);
  expect(listings()).toBe(1);
});

test('a listing that fails is repeated by the next read', async () => {
  let fails = true;
  const { keys } = storeOf([[['a1', 1]]], async () => {
    if (fails) throw new Error('the second page is missing');
  });
  await expect(keys.group('a', calls)).rejects.toThrow('the second page is missing');
  fails = false;
  expect([...(await keys.group('a', calls))]).toEqual([['a1', 1]]);
});
