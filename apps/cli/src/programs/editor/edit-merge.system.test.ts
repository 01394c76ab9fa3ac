import type { Environment, Operation, Variable } from '@env-cli/client';
import { describe, expect, test } from '@jest/globals';

import { afterEdit, mergeEdit } from './edit-merge.ts';

const variable = (name: string, value: string | null, more: Partial<Variable> = {}): Variable => ({
  name,
  value,
  secret: value === null,
  valueBytes: 1,
  valueHash: value === null ? 'ab' : '',
  type: null,
  comment: '',
  modifyRevision: 1,
  ...more,
});

const environment = (variables: readonly Variable[], more: Partial<Environment> = {}): Environment => ({
  namespace: 'default',
  name: 'e',
  variables,
  labels: {},
  description: '',
  createRevision: 1,
  modifyRevision: 1,
  version: 1,
  ...more,
});

const set = (name: string, value: string): Operation => ({ kind: 'set', environment: 'e', variables: { [name]: { value } } });
const unset = (name: string): Operation => ({ kind: 'unset', environment: 'e', names: [name] });
const label = (value: string): Operation => ({ kind: 'label', environment: 'e', set: { tier: value }, remove: [] });
const unlabel: Operation = { kind: 'label', environment: 'e', set: {}, remove: ['tier'] };
const describeAs = (description: string): Operation => ({ kind: 'describe', environment: 'e', description });

describe('an edit conflicts with a newer change only where both change the same part in different ways', () => {
  const a1 = environment([variable('A', '1')]);
  const hidden = environment([variable('S', null)]);
  const tiered = (tier: string): Environment => environment([], { labels: { tier } });
  const described = (description: string): Environment => environment([], { description });
  const cases: readonly [string, Operation, Environment | null, Environment, readonly string[]][] = [
    // reason                                        edit              before          now                                     conflicts
    ['another variable was added', set('A', '2'), a1, environment([variable('A', '1'), variable('B', '1')]), []],
    ['the same variable was changed', set('A', '2'), a1, environment([variable('A', '3')]), ['A']],
    ['the same variable already has the new value', set('A', '2'), a1, environment([variable('A', '2')]), []],
    ['the changed variable was removed', set('A', '2'), a1, environment([]), ['A']],
    ['both clients added the variable', set('A', '2'), environment([]), a1, ['A']],
    ['the removed variable was changed', unset('A'), a1, environment([variable('A', '3')]), ['A']],
    ['both clients removed the variable', unset('A'), a1, environment([]), []],
    ['the comment was changed', set('A', '2'), a1, environment([variable('A', '1', { comment: 'new' })]), ['A']],
    ['a hidden secret was changed', set('S', 'x'), hidden, environment([variable('S', null, { valueHash: 'cd' })]), ['S']],
    ['a hidden secret was written again with its value', set('S', 'x'), hidden, environment([variable('S', null)]), []],
    ['another client created the environment', set('A', '2'), null, a1, ['A']],
    ['the same label was changed', label('b'), tiered('a'), tiered('c'), ['tier']],
    ['the label already has the new value', label('b'), tiered('a'), tiered('b'), []],
    ['the removed label was changed', unlabel, tiered('a'), tiered('c'), ['tier']],
    ['the description was changed', describeAs('x'), described('a'), described('b'), ['description']],
    ['only the edit changes the description', describeAs('x'), described('a'), described('a'), []],
  ];
  test.each(cases)('whether an edit conflicts with a newer change: %s', (_why, operation, before, now, conflicts) => {
    const merged = mergeEdit([operation], before, now);
    expect(merged.conflicts.map((conflict) => (conflict.kind === 'description' ? conflict.kind : conflict.name))).toEqual(
      conflicts,
    );
  });
});

test('an edit does not create an environment that another client has created', () => {
  const create: Operation = { kind: 'create', environment: 'e' };
  expect(mergeEdit([create, set('A', '1')], null, environment([])).operations).toEqual([set('A', '1')]);
});

test('the text after a conflict contains the edit and all other newer changes', () => {
  const now = environment([variable('A', '3'), variable('C', '1'), variable('S', null)], { labels: { tier: 'a', team: 'x' } });
  const after = afterEdit(now, [set('A', '2'), set('B', '1'), set('S', 'new'), unset('C'), unlabel, describeAs('d')]);
  expect(after.variables.map(({ name, value, secret }) => [name, value, secret])).toEqual([
    ['A', '2', false],
    ['B', '1', false],
    ['S', 'new', true],
  ]);
  expect(after).toMatchObject({ labels: { team: 'x' }, description: 'd' });
});
