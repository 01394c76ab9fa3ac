import { expect, test } from '@jest/globals';

import { parseSizeBytes } from './size.ts';

test.each([
  ['0B', 0],
  ['999999999999999B', 999_999_999_999_999],
  ['512KiB', 524_288],
  ['64MiB', 67_108_864],
  ['8GiB', 8_589_934_592],
  ['1TiB', 1_099_511_627_776],
])('the size %s is %d bytes', (text, expectedBytes) => {
  expect(parseSizeBytes(text)).toBe(expectedBytes);
});

test.each(['', '10', 'GiB', '12GB', '1.5GiB', '-1B', '1 GiB', '8192TiB'])('%j is not a size', (text) => {
  expect(parseSizeBytes(text)).toBeNull();
});
