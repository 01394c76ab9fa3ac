import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { HashScrub, ScrubbedTables } from './hash-scrub.ts';
import { HashedTables } from './hashed-tables.ts';
import { MemoryTables } from './memory-tables.ts';
import { writeHashes } from './meta.ts';
import { TableHashes } from './table-hashes.ts';
import type { TableName } from './tables.ts';

const table = fc.constantFrom<TableName>('environments', 'outbox', 'sessions');
const key = fc.uint8Array({ minLength: 1, maxLength: 2 });
const value = fc.uint8Array({ maxLength: 40 });
/** A sequence of events: a row changes, or the scrub runs a step. */
const happenings = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constant('put' as const), table, key, value }),
    fc.record({ kind: fc.constant('remove' as const), table, key }),
    fc.record({ kind: fc.constant('step' as const) }),
  ),
  { maxLength: 200 },
);

/** Tables during a scrub, written in the same way as by the apply loop. */
class ScrubbedState {
  readonly tables = new MemoryTables();
  readonly scrub = new HashScrub();
  readonly #hashes = new TableHashes();

  change(name: TableName, rowKey: Uint8Array, rowValue: Uint8Array | undefined): void {
    const hashed = new HashedTables(new ScrubbedTables(this.tables, this.scrub), this.#hashes);
    const before = this.tables.get(name, rowKey);
    if (rowValue !== undefined) hashed.put(name, rowKey, rowValue, before);
    else if (before !== undefined) hashed.remove(name, rowKey, before);
    writeHashes(this.tables, this.#hashes);
  }

  finish(rowsMax: number): readonly TableName[] {
    for (;;) {
      const step = this.scrub.step(this.tables, rowsMax);
      if (step.kind === 'done') return step.broken;
    }
  }
}

describe('the hash scrub', () => {
  test('a scrub finds no fault in an intact state, whatever is written during the scrub', () => {
    fc.assert(
      fc.property(happenings, fc.integer({ min: 1, max: 7 }), (all, rowsMax) => {
        const state = new ScrubbedState();
        for (const one of all) {
          if (one.kind === 'step') state.scrub.step(state.tables, rowsMax);
          else state.change(one.table, one.key, one.kind === 'put' ? one.value : undefined);
        }
        expect(state.finish(rowsMax)).toEqual([]);
      }),
    );
  });

  test('a scrub names the table with a corrupted row, whatever is written during the scrub', () => {
    fc.assert(
      fc.property(happenings, table, key, fc.integer({ min: 1, max: 7 }), fc.nat(100), (all, name, rowKey, rowsMax, at) => {
        const state = new ScrubbedState();
        state.change(name, rowKey, Uint8Array.of(1, 2, 3));
        // Changes the row on disk without updating the hash.
        state.tables.put(name, rowKey, Uint8Array.of(1, 2, 4));
        for (const one of all.slice(0, at)) {
          if (one.kind === 'step') state.scrub.step(state.tables, rowsMax);
          else if (one.table !== name) state.change(one.table, one.key, one.kind === 'put' ? one.value : undefined);
        }
        expect(state.finish(rowsMax)).toEqual([name]);
      }),
    );
  });

  test('a scrub finds a corrupted row even if the row was overwritten afterwards', () => {
    const state = new ScrubbedState();
    state.change('outbox', Uint8Array.of(1), Uint8Array.of(1));
    state.tables.put('outbox', Uint8Array.of(1), Uint8Array.of(9));
    state.change('outbox', Uint8Array.of(1), Uint8Array.of(2));
    expect(state.finish(10)).toEqual(['outbox']);
  });

  test('a scrub finds a missing row', () => {
    const state = new ScrubbedState();
    state.change('changes', Uint8Array.of(1), Uint8Array.of(1));
    state.tables.remove('changes', Uint8Array.of(1));
    expect(state.finish(10)).toEqual(['changes']);
  });
});
