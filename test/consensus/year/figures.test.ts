import { expect, test } from '@jest/globals';

import { msWithoutService } from './call-record.ts';
import { isFlat, mediansOf } from './resources.ts';

const call = (startMs: number, endMs: number, failure: string | null = null) => ({ startMs, endMs, failure });

test('the time without service counts overlapping slow and failed calls once, and no fast success', () => {
  const calls = [call(1500, 3200), call(1000, 3000), call(1100, 1700), call(4000, 4400), call(5000, 5010, 'UNREACHABLE')];
  expect(msWithoutService(calls)).toBe(2210);
});

test.each([
  ['growth in the warm-up', true, (at: number) => 100 + Math.min(at, 20)],
  ['single peaks', true, (at: number) => (at === 55 ? 900 : 100)],
  ['steady growth', false, (at: number) => 100 + at],
])('a resource with %s is flat: %s', (_, expected, valueAt) => {
  expect(isFlat(mediansOf(Array.from({ length: 60 }, (_value, at) => valueAt(at))))).toBe(expected);
});

test('a resource without samples is not flat', () => {
  expect(isFlat(mediansOf([]))).toBe(false);
});
