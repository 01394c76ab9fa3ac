import { expect, test } from '@jest/globals';

import { ByteRateLimiter } from './byte-rate-limiter.ts';

test('transfers share a rate in the order of their requests, and unused capacity is not accumulated', () => {
  let nowMs = 5_000;
  const rate = new ByteRateLimiter(1_000, () => nowMs);
  // Two followers, with chunks of half a kilobyte.
  expect([rate.take(500), rate.take(500), rate.take(500)]).toEqual([0, 500, 1_000]);
  nowMs += 1_000;
  expect(rate.take(500)).toBe(500);
  nowMs += 60_000;
  expect([rate.take(500), rate.take(500)]).toEqual([0, 500]);
});

test('at the lowest rate, each of 31 transfers makes progress before its timeout', () => {
  // The minimum of `distributed.snapshot_bytes_per_second`, with the largest cluster.
  let nowMs = 0;
  const rate = new ByteRateLimiter(64 * 1024, () => nowMs);
  const chunkBytes = rate.portion(512 * 1024);
  const outMs = Array.from({ length: 31 }, () => rate.take(chunkBytes));
  let longestMs = 0;
  for (let round = 0; round < 3; round++) {
    for (const [copy, lastMs] of outMs.entries()) {
      // Each transfer requests its next chunk when the last one was sent.
      nowMs = lastMs;
      outMs[copy] = nowMs + rate.take(chunkBytes);
      longestMs = Math.max(longestMs, outMs[copy] - lastMs);
    }
  }
  expect(longestMs).toBe(31_000);
});
