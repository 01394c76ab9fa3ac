import { expect, test } from '@jest/globals';

import { revisionAtTime } from './revision-at-time.ts';
import { toRevision } from './revision.ts';
import { beginOn, CountingTables, edit } from './testing/edits.ts';

/** A history with these revisions. The time of each is its number in seconds. */
function historyOf(revisions: readonly number[]): CountingTables {
  const tables = new CountingTables();
  const transaction = beginOn(tables);
  for (const revision of revisions) {
    transaction.progress.revision = toRevision(revision - 1);
    edit(transaction, `e${revision}`, (draft) => draft.create());
  }
  return tables;
}

test('the revision at a time is the newest change up to it, never below the floor or in the gap of a restore', () => {
  const revisions = [1, 2, 3, 20, 21, 30];
  const tables = historyOf(revisions);
  for (const floor of [0, 2, 19, 30, 40]) {
    for (let timeMs = -500; timeMs < 42_000; timeMs += 500) {
      const expected = Math.max(floor, ...revisions.filter((revision) => revision * 1000 <= timeMs));
      expect(revisionAtTime(tables, { floor: toRevision(floor), revision: toRevision(40) }, timeMs)).toBe(expected);
    }
  }
});

test('the search for the revision at a time reads a logarithmic number of rows', () => {
  const newest = 2 ** 32 + 1001;
  const tables = historyOf([...Array.from({ length: 1000 }, (_, at) => at + 1), newest]);
  tables.reads = 0;
  expect(revisionAtTime(tables, { floor: toRevision(0), revision: toRevision(newest) }, 700_000)).toBe(700);
  expect(tables.reads).toBeLessThanOrEqual(33);
});
