import { expect, test } from '@jest/globals';

import { isBelowNamespace } from './marks.ts';
import { createdEnvironment, declaredEnvironment } from './testing/stored.ts';
import { brakeAllows, isWithdrawn, recentDeletions, withDeletions } from './withdrawal.ts';

test.each([
  ['is withdrawn if its object is gone', {}, true],
  ['stays while its object exists', { labels: { 'kubernetes/object': 'api' } }, false],
  ['stays with `withdrawal: leave`', { labels: { 'kubernetes/withdrawal': 'leave' } }, false],
  ['stays if its object vanished with an earlier CRD', { labels: { 'kubernetes/definition': 'old' } }, false],
  ['stays if it is a copy', { name: 'shop/copy' }, false],
  ['stays if another author changed it', { version: 2 }, false],
  ['stays if a rollback restored it', { createRevision: 9 }, false],
])('an environment %s', (_why, changes, expected) => {
  expect(isWithdrawn(declaredEnvironment(changes), new Set(['shop/api', 'bank/web']), 'crd')).toBe(expected);
});

test('an environment stays if a rollback restored its first revision', () => {
  expect(isWithdrawn(createdEnvironment({ createRevision: 9 }), new Set(), 'crd')).toBe(false);
});

test.each([
  [5, 10, 0, undefined, true],
  [6, 10, 0, undefined, false],
  [1, 1, 0, undefined, true],
  [1, 5, 5, undefined, false],
  [10, 10, 5, '100', true],
  [1, 10, 0, '0', false],
  [1, 10, 0, 'off', false],
])(
  'the brake for %d of %d environments after %d deletions with the setting %s allows: %s',
  (withdrawn, declared, recent, percent, expected) => {
    expect(brakeAllows({ withdrawn, declared, recent }, percent)).toBe(expected);
  },
);

test('a deletion counts for an hour', () => {
  const ledger = withDeletions(withDeletions(withDeletions('damaged', 1, 0), 2, 0), 4, 30 * 60_000);
  expect([59, 60, 90].map((minute) => recentDeletions(ledger, minute * 60_000))).toEqual([7, 4, 0]);
});

test('a namespace does not include names that only start like it', () => {
  expect(['shop/a', 'shop', 'shopping/a'].filter((name) => isBelowNamespace(name, 'shop'))).toEqual(['shop/a']);
});
