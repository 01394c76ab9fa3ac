import { describe, expect, test } from '@jest/globals';

import { changeAt, environmentAt } from './state-at-revision.ts';
import type { Revision } from './revision.ts';
import { beginOn, CountingTables, edit, plain } from './testing/edits.ts';

const at = (revision: number): Revision => revision as Revision;

/** `a` changes at revisions 1, 3, 5, …; `b` is created at 2, deleted at 4 and created again at 6. */
function written() {
  const tables = new CountingTables();
  const transaction = beginOn(tables);
  const set = (value: string) =>
    edit(transaction, 'a', (draft) => (draft.exists || draft.create(), draft.setVariable(plain('V', value))));
  set('1');
  edit(transaction, 'b', (draft) => draft.create());
  set('3');
  edit(transaction, 'b', (draft) => draft.delete());
  set('5');
  edit(transaction, 'b', (draft) => draft.create());
  for (let revision = 7; revision <= 20; revision++) set(String(revision));
  return { tables, transaction };
}

describe('compaction deletes the history before the floor, a few rows at a time', () => {
  test('compaction deletes changes up to the floor in order', () => {
    const { tables, transaction } = written();
    transaction.progress.floor = at(15);
    const removed: number[] = [];
    while (transaction.progress.sweptRevision < 15) removed.push(transaction.sweepChanges(8));
    expect(removed).toEqual([4, 4, 4, 3]);
    expect(transaction.sweepChanges(8)).toBe(0);
    expect(tables.size('changes')).toBe(5);
  });

  test('states at the floor and after it stay unchanged', () => {
    const { tables, transaction } = written();
    const row = transaction.environments.get('default', 'a');
    const before = [15, 17, 20].map((revision) => environmentAt(tables, 'default', 'a', row, at(revision), at(0))!.content);
    transaction.progress.floor = at(15);
    while (transaction.progress.sweptRevision < 15) transaction.sweepChanges(200);
    const after = [15, 17, 20].map((revision) => environmentAt(tables, 'default', 'a', row, at(revision), at(15))!.content);
    expect(after).toEqual(before);
  });

  test('a change at or before the floor is reported as compacted, even if its row still exists', () => {
    const { tables, transaction } = written();
    const row = transaction.environments.get('default', 'a')!;
    expect(changeAt(tables, row, at(15), at(15))).toBe('compacted');
    expect(changeAt(tables, row, at(16), at(15))).toMatchObject({ revision: 16 });
  });
});

describe('compaction and tombstones', () => {
  test('a tombstone is deleted with its deletion', () => {
    const { transaction } = written();
    const revision = edit(transaction, 'b', (draft) => draft.delete())!;
    edit(transaction, 'a', (draft) => draft.delete());
    transaction.progress.floor = revision;
    while (transaction.progress.sweptRevision < revision) transaction.sweepChanges(200);
    expect(transaction.environments.get('default', 'b')).toBeNull();
    expect(transaction.environments.get('default', 'a')?.tombstone?.deleteRevision).toBe(revision + 1);
  });

  test('a tombstone is kept if the name was created or deleted again', () => {
    const { transaction } = written();
    const last = edit(transaction, 'b', (draft) => draft.delete())!;
    transaction.progress.floor = at(5);
    while (transaction.progress.sweptRevision < 5) transaction.sweepChanges(200);
    expect(transaction.environments.get('default', 'b')?.tombstone?.deleteRevision).toBe(last);
  });

  test('a name whose history was compacted begins a new chain of changes', () => {
    const { tables, transaction } = written();
    const revision = edit(transaction, 'b', (draft) => draft.delete())!;
    transaction.progress.floor = revision;
    while (transaction.progress.sweptRevision < revision) transaction.sweepChanges(200);
    const created = edit(transaction, 'b', (draft) => draft.create())!;
    const row = transaction.environments.get('default', 'b')!;
    expect(environmentAt(tables, 'default', 'b', row, revision, revision)).toBeNull();
    expect(changeAt(tables, row, created, revision)).toMatchObject({ kind: 'created', depth: 1, previous: { revision: 0 } });
  });
});
