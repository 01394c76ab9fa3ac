import { expect, test } from '@jest/globals';
import { toRevision } from '@env-cli/keyspace';
import type { Entry, Index, Term } from '@env-cli/raft';
import type { AppliedResult } from '@env-cli/replica';

import {
  appliedHeadOf,
  flattenApplied,
  flattenBatch,
  flattenEntries,
  forEachResult,
  unflattenBatch,
  unflattenEntries,
} from './flat-messages.ts';

test('entries keep their fields in the form for another thread', () => {
  const entries: Entry[] = [
    { index: (2 ** 52) as Index, term: (2 ** 52) as Term, kind: 'noop', data: new Uint8Array() },
    { index: 2 as Index, term: 3 as Term, kind: 'configuration', data: new Uint8Array(300).fill(7) },
  ];
  expect(unflattenEntries(flattenEntries(entries))).toEqual(entries);
});

test('a batch keeps its arrays in one buffer', () => {
  const parts = {
    counters: [1, 2 ** 47, 3],
    deadlinesMs: [0.5, 9, Infinity],
    rows: [3, 4, 5],
    ends: [1, 2, 5],
    bytes: [9, 8, 7, 6, 5],
  };
  const batch = unflattenBatch(flattenBatch(parts));
  for (const part of ['counters', 'deadlinesMs', 'rows', 'ends', 'bytes'] as const) expect([...batch[part]]).toEqual(parts[part]);
});

test('results keep their order and kinds in the form for another thread', () => {
  const results: AppliedResult[] = [
    { counter: 1, index: 7 as Index, result: { kind: 'refused', refusal: { code: 'entry-full' } } },
    { counter: 2, index: 7 as Index, result: { kind: 'applied', revision: toRevision(5) } },
    { counter: 3, index: 8 as Index, result: { kind: 'unchanged', revision: toRevision(5) } },
  ];
  const received: AppliedResult[] = [];
  const head = { index: 9, term: 2, revision: 6, isPublished: true };
  const flat = flattenApplied(head, results);
  expect(appliedHeadOf(flat)).toEqual(head);
  expect(appliedHeadOf(flattenApplied({ ...head, isPublished: false }, [])).isPublished).toBe(false);
  forEachResult(flat, (counter, index, result) => received.push({ counter, index: index as Index, result }));
  expect(received).toEqual(results);
});
