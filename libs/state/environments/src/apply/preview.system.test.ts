import { type ReadTables, type Revision, tableNames } from '@env-cli/keyspace';
import { hexOf } from '@env-cli/support';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import type { Operation } from '../commands/operation.ts';
import { bytesOf, input, mirrorOf, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { previewCommand } from './preview.ts';

const operations = fc
  .tuple(fc.constantFrom('a', 'b', 'c'), fc.integer({ min: 1, max: 4 }))
  .chain(([environment, number]) =>
    fc.constantFrom<Operation>(
      setOf(environment, input('A', String(number % 2))),
      setOf(environment, secretInput('S', String(number))),
      { kind: 'unset', environment, variables: ['A'] },
      { kind: 'delete', environment },
      { kind: 'restore', environment, revision: number as Revision },
    ),
  );

const rowsOf = (tables: ReadTables): string[] =>
  tableNames.flatMap((table) =>
    tables.range(table, { limit: 1000 }).map(({ key, value }) => `${table} ${hexOf(key)} ${hexOf(value)}`),
  );

test('a preview has the result and the rows of apply, and changes no row of the state', () => {
  const seen = new Set<string>();
  fc.assert(
    fc.property(fc.array(fc.array(operations, { minLength: 1, maxLength: 2 }), { minLength: 8 }), (writes) => {
      const member = TestMember.bootstrapped();
      member.apply({ kind: 'create-mirror', definition: mirrorOf('all') });
      for (const write of writes) {
        const [command, before] = [bytesOf(writeOf(write)), rowsOf(member.tables)];
        const { result, changes, tables } = previewCommand(member.tables, command, { stampMs: member.stampMs, isAtCopy: false });
        const previewed = rowsOf(tables);
        expect(rowsOf(member.tables)).toEqual(before);
        expect(member.entry([command], 0).outcomes[0]!.result).toEqual(result);
        expect(rowsOf(member.tables)).toEqual(previewed);
        seen.add(`${result.kind} ${changes.length}`);
      }
    }),
    { numRuns: 60 },
  );
  expect([...seen].toSorted()).toEqual(['applied 1', 'applied 2', 'refused 0', 'unchanged 0']);
});
