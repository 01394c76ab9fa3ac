import type { Index } from '@env-cli/raft';
import { expect, test } from '@jest/globals';

import { ReadQueue } from './read-queue.ts';

/** Read 1 is in the requests `first` and `second`, and read 2 only in `second`. */
function repeatedRequest() {
  const results: string[] = [];
  const queue = new ReadQueue(
    {
      readReady: (id, index) => results.push(`${id} at ${index}`),
      readRefused: (id, code) => results.push(`${id} ${code}`),
      refused: () => undefined,
      forwarded: () => undefined,
      view: () => undefined,
    },
    10,
  );
  queue.add(1, 2_000, 0);
  const first = queue.nextRound(0)!;
  queue.add(2, 2_000, 550);
  queue.sweep(600, 100, 0);
  return { queue, results, first, second: queue.nextRound(600)! };
}

test('a late read index grants the reads of its own request once, and no later read', () => {
  const { queue, results, first, second } = repeatedRequest();
  queue.ready(first, 7 as Index);
  expect(results).toEqual(['1 at 7']);
  queue.ready(second, 9 as Index);
  expect(results).toEqual(['1 at 7', '2 at 9']);
  expect(queue.size).toBe(0);
});

test('a read is either granted by a late read index or refused, never both', () => {
  const { queue, results, first, second } = repeatedRequest();
  queue.ready(first, 7 as Index);
  queue.sweep(2_000, 1_500, 0);
  queue.ready(second, 9 as Index);
  expect(results).toEqual(['1 at 7', '2 deadline-exceeded']);
  expect(queue.size).toBe(0);
});
