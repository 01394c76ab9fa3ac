import { expect, test } from '@jest/globals';

import { type ComparedVariable, compareRow, compareStages } from './comparison.ts';

const plain = (value: string): ComparedVariable => ({ value, secret: false, valueHash: '' });
const secret = (valueHash: string, home = ''): ComparedVariable => ({ secret: true, valueHash, home });

test.each([
  ['own equal-to-left missing', false, [plain(''), plain(''), undefined]],
  ['own own own', true, [plain('a'), plain('b'), plain('a')]],
  ['own own reused-secret', true, [secret('1'), secret('2'), secret('1')]],
  ['own not-compared not-compared', false, [secret('1'), secret(''), secret('')]],
  ['own not-compared', false, [secret('1'), secret('2', 'us')]],
  ['own own', true, [plain('a'), secret('')]],
])('a row has the cells %s, and a known difference: %s', (kinds, isDifferent, variables) => {
  const row = compareRow(variables);
  expect([row.cells.map(({ kind }) => kind).join(' '), row.isDifferent]).toEqual([kinds, isDifferent]);
});

test('environments are ordered from development to production, and other names follow', () => {
  const ordered = ['a/dev', 'a/test', 'a/staging', 'a/prod', 'a/prod-eu', 'a/berlin', 'a/devices'];
  expect(ordered.toSorted().toSorted(compareStages)).toEqual(ordered);
});
