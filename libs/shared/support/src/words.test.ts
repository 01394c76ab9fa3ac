import { expect, test } from '@jest/globals';

import { isUtf8 } from './utf8.ts';
import { wordsOf } from './words.ts';

test.each([4, 8192, 8193])('the words of %i bytes begin at their first byte', (length) => {
  const bytes = new Uint8Array(length + 1).subarray(1);
  bytes.set([1, 2, 3, 4], length - 4);
  expect(wordsOf(bytes).getUint32(length - 4)).toBe(0x01020304);
});

test('an invalid byte is found at each position of a long value', () => {
  const valid = new Uint8Array(67).fill(0x61);
  expect(isUtf8(valid)).toBe(true);
  expect([...valid.keys()].filter((at) => isUtf8(valid.with(at, 0x80)))).toEqual([]);
});
