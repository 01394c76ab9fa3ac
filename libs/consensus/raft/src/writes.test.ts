import { BrokenInvariant } from '@env-cli/support';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { index } from './testing/test-member.ts';
import { Writes } from './writes.ts';

describe('a completed write makes an entry durable only if no later write has replaced the entry (bug 19)', () => {
  test('a late acknowledgement does not count for entries that have replaced the old ones', () => {
    const writes = new Writes(index(1));
    const first = writes.begin(index(2), index(4));
    const second = writes.begin(index(3), index(5));
    writes.stored(first);
    expect(writes.flushedIndex).toBe(2);
    writes.stored(second);
    expect(writes.flushedIndex).toBe(5);
  });

  test('a late acknowledgement does not count even if the same entries are written again', () => {
    const writes = new Writes(index(1));
    const a = writes.begin(index(2), index(2));
    writes.begin(index(2), index(2));
    const again = writes.begin(index(2), index(2));
    writes.stored(a);
    expect(writes.flushedIndex).toBe(1);
    writes.stored(again);
    expect(writes.flushedIndex).toBe(2);
  });

  test('overwritten entries are no longer durable as soon as the new write is requested', () => {
    const writes = new Writes(index(9));
    writes.begin(index(5), index(6));
    expect(writes.flushedIndex).toBe(4);
  });
});

test('an acknowledgement covers all earlier writes', () => {
  const writes = new Writes(index(0));
  writes.begin(index(1), index(3));
  const vote = writes.begin(index(4), index(3));
  expect([writes.idle, writes.flushedIndex]).toEqual([false, 0]);
  writes.stored(vote);
  expect([writes.idle, writes.flushedIndex]).toEqual([true, 3]);
  expect(() => writes.stored(99)).toThrow(BrokenInvariant);
});

test('after a reset, the log is durable up to the snapshot, and earlier writes do not count', () => {
  const writes = new Writes(index(2));
  const before = writes.begin(index(3), index(90));
  const reset = writes.beginReset(index(50));
  writes.stored(before);
  expect(writes.flushedIndex).toBe(50);
  const after = writes.begin(index(51), index(52));
  writes.stored(reset);
  expect(writes.flushedIndex).toBe(50);
  writes.stored(after);
  expect(writes.flushedIndex).toBe(52);
});

test('flushed entries survive every crash, even if only some of the pending writes reach the disk (bug 19)', () => {
  // Each write marks its entries. An entry is durable if every possible disk after a crash contains its latest mark.
  const commands = fc.array(
    fc.oneof(
      fc.nat(9).map((back) => ({ back, length: 1 + (back % 3) })),
      fc.constant('stored' as const),
    ),
    {
      maxLength: 30,
    },
  );
  fc.assert(
    fc.property(commands, (list) => {
      const writes = new Writes(index(0));
      let view: number[] = [];
      let disk: number[] = [];
      let pending: { sequence: number; log: number[] }[] = [];
      let stamp = 0;
      for (const command of list) {
        if (command === 'stored') {
          const [oldest] = pending;
          if (oldest === undefined) continue;
          pending = pending.slice(1);
          disk = oldest.log;
          writes.stored(oldest.sequence);
        } else {
          const first = Math.max(1, view.length + 1 - Math.max(0, command.back - 5));
          view = [...view.slice(0, first - 1), ...Array.from({ length: command.length }, () => ++stamp)];
          pending.push({ sequence: writes.begin(index(first), index(view.length)), log: view });
        }
        const possible = [disk, ...pending.map((write) => write.log)];
        const safe = view.findIndex((one, at) => possible.some((log) => log[at] !== one));
        expect(writes.flushedIndex).toBe(safe < 0 ? view.length : safe);
      }
    }),
    { numRuns: 300 },
  );
});
