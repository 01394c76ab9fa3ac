import { formatDuration } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import type { Io } from './io.ts';
import { inputBytesOf, RateProgress } from './progress.ts';

/** Shows 3,000 of 12,000 bytes after 20 s. Returns what was written. */
function shown(isTTY: boolean, inputBytes: number | null, count = 5000): string {
  let nowMs = 0;
  let written = '';
  const stderr = { isTTY, write: (text: string) => (written += text) !== '' };
  const progress = new RateProgress({ stderr, now: () => new Date(nowMs) } as unknown as Io, 'environment', inputBytes);
  progress.reached(1, 10);
  nowMs = 20_000;
  progress.reached(count, 3000);
  progress.end();
  return written;
}

test('the progress of long work is one line on a terminal, and several lines elsewhere', () => {
  const bar = `${'█'.repeat(7)}${'░'.repeat(23)} 25 %  `;
  expect(shown(true, 12_000)).toBe(`\r\u001B[2K${bar}5,000 environments, 250 per second, 60 s left\r\u001B[2K`);
  expect(shown(true, null)).toBe('\r\u001B[2K5,000 environments, 250 per second\r\u001B[2K');
  expect(shown(false, 12_000)).toBe('5,000 environments, 250 per second, 60 s left\n');
});

test('the progress shows the time instead of a rate until the first thing is finished', () => {
  expect(shown(false, null, 0)).toBe('Working for 20 s\n');
});

test.each([
  ['a file', true, 12, 12],
  ['a file without a size, such as those in /proc', true, 0, null],
  ['a pipe', false, 4096, null],
])('the progress of %s uses only a size that is reliable', (_what, isFile, size, expected) => {
  expect(inputBytesOf({ isFile: () => isFile, size })).toBe(expected);
});

test.each([
  [42.3, '42 s'],
  [185, '3 min'],
  [7500, '2 h 5 min'],
])('a duration of %d s is shown as %s', (seconds, text) => {
  expect(formatDuration(seconds)).toBe(text);
});
