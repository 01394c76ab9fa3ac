import { expect, test } from '@jest/globals';

import { mergeUnit } from './unit-merge.ts';

const from = '[Service]\nA=1\nB=1\n\n[Install]\n';
const to = '[Service]\nA=2\nB=1\nEnvironment=NEW=1\n\n[Install]\n';
const edited = (unit: string): string => unit.replace('B=1\n', '').replace('\n\n', '\nEnvironment=MINE=1\n\n');

test('added and deleted lines of a unit survive an upgrade and its rollback', () => {
  expect(mergeUnit(edited(from), from, to)).toEqual({ text: edited(to), conflicts: [] });
  expect(mergeUnit(edited(to), to, from)).toEqual({ text: edited(from), conflicts: [] });
});

test('a setting that the user and the new version have changed keeps the value of the user, and is named', () => {
  expect(mergeUnit(from.replace('A=1', 'A=9'), from, to)).toEqual({ text: to.replace('A=2', 'A=9'), conflicts: ['A'] });
});
