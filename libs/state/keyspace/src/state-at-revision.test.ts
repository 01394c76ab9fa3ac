import { describe, expect, test } from '@jest/globals';
import { encodeUtf8 } from '@env-cli/support';
import * as fc from 'fast-check';

import { readChange } from './change-log.ts';
import { changeAt, environmentAt } from './state-at-revision.ts';
import type { Revision } from './revision.ts';
import { beginOn, CountingTables, edit, plain } from './testing/edits.ts';

const at = (revision: number): Revision => revision as Revision;

describe('the state at any past revision can be rebuilt', () => {
  const step = fc.oneof(
    {
      weight: 6,
      arbitrary: fc.record({ kind: fc.constant('set' as const), name: fc.constantFrom('A', 'B', 'C', 'D'), value: fc.nat(3) }),
    },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('unset' as const), name: fc.constantFrom('A', 'B', 'C', 'D') }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('label' as const, 'describe' as const), value: fc.nat(3) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('delete' as const, 'recreate' as const, 'large' as const) }) },
  );
  test('past states are correct after updates, deletions and recreations, for changes of any size', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 90 }), (steps) => {
        const tables = new CountingTables();
        const transaction = beginOn(tables);
        const states: (Uint8Array | null)[] = [null];
        for (const [place, operation] of steps.entries()) {
          const revision = edit(transaction, 'a/b', (draft) => {
            if (operation.kind === 'delete' || operation.kind === 'recreate') {
              if (draft.exists) draft.delete();
              if (operation.kind === 'delete') return;
            }
            if (!draft.exists) draft.create();
            if (operation.kind === 'set') draft.setVariable(plain(operation.name, String(operation.value)));
            if (operation.kind === 'unset') draft.removeVariable(operation.name);
            if (operation.kind === 'label') draft.setLabel({ key: 'k', value: String(operation.value) });
            if (operation.kind === 'describe') draft.describe(encodeUtf8(String(operation.value)));
            // Large enough that the next changes contain keyframes.
            if (operation.kind === 'large') draft.setVariable(plain('L', `${place}`.repeat(3000)));
          });
          if (revision !== null) states[revision] = transaction.environments.get('default', 'a/b')?.live?.content ?? null;
        }
        transaction.finish();
        const row = transaction.environments.get('default', 'a/b');
        for (let revision = 0; revision < states.length; revision++) {
          const past = environmentAt(tables, 'default', 'a/b', row, at(revision), at(0));
          expect(past?.content ?? null).toEqual(states[revision]);
        }
      }),
      { numRuns: 40 },
    );
  });
});

describe('finding one of 3,000 changes needs few reads', () => {
  const tables = new CountingTables();
  const transaction = beginOn(tables);
  const count = 3000;
  for (let i = 0; i < count; i++) {
    edit(transaction, 'a', (draft) => {
      if (!draft.exists) draft.create();
      draft.setVariable(plain(`V${i % 10}`, String(i)));
    });
    // Changes of other names lie between them.
    if (i % 3 === 0) edit(transaction, `b/${i}`, (draft) => draft.create());
  }
  transaction.finish();
  const row = transaction.environments.get('default', 'a')!;

  test('the newest change at or before a revision is found in few reads', () => {
    let worst = 0;
    for (let revision = 1; revision <= transaction.progress.revision; revision += 19) {
      tables.reads = 0;
      const change = changeAt(tables, row, at(revision), at(0));
      worst = Math.max(worst, tables.reads);
      expect(change).not.toBe('compacted');
      if (change === null || change === 'compacted') throw new Error('the environment exists since revision 1');
      expect(change.revision).toBeLessThanOrEqual(revision);
      const next = environmentAt(tables, 'default', 'a', row, at(revision), at(0));
      expect(next!.modifyRevision).toBe(change.revision);
    }
    // 2 log2(3000) is 23. A jump pointer skips at least half of the possible distance.
    expect(worst).toBeLessThan(36);
  });

  test('a past state is rebuilt from at most 64 changes', () => {
    let worst = 0;
    for (let revision = 1; revision <= transaction.progress.revision; revision += 31) {
      tables.reads = 0;
      environmentAt(tables, 'default', 'a', row, at(revision), at(0));
      worst = Math.max(worst, tables.reads);
    }
    expect(worst).toBeLessThan(64 + 60);
  });

  test('the previous changes of a name form a list of all its changes', () => {
    let met = 0;
    let change = readChange(tables, row.newestChange);
    while (change !== null) {
      met++;
      expect(change.depth).toBe(count - met + 1);
      change = readChange(tables, change.previous);
    }
    expect(met).toBe(count);
  });
});
