import { describe, expect, test } from '@jest/globals';
import type { Revision } from '@env-cli/keyspace';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import { getEnvironment } from '../reads/get-environment.ts';
import type { Operation } from '../commands/operation.ts';
import { hashOf, input, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const at = (revision: number): Revision => revision as Revision;

function shown(member: TestMember, name = 'a', revision: Revision | null = null) {
  const result = getEnvironment(member.tables, { namespace: 'default', name, revision });
  if (result.kind !== 'found') return result.kind;
  const { environment } = result;
  const variables: Record<string, string> = {};
  for (const cursor = environment.variables(); cursor.next();) variables[cursor.name] = decodeUtf8(cursor.valueBytes);
  return {
    variables,
    labels: environment.labels(),
    description: decodeUtf8(environment.description),
    version: environment.version,
  };
}

/** A member with the environment `a`, which has A=1 and B=2 since revision 1. */
function started(): TestMember {
  const member = TestMember.bootstrapped();
  member.apply(writeOf([setOf('a', input('A', '1'), input('B', '2'))]));
  return member;
}

const label = (key: string, value: string) => ({ key, value });

function state(variables: Record<string, string>, labels: { key: string; value: string }[] = [], description = '') {
  return { variables, labels, description, version: 2 };
}

describe('each operation makes its change', () => {
  const cases: [string, Operation[], ReturnType<typeof shown>][] = [
    ['set does not change other variables', [setOf('a', input('A', '9'))], state({ A: '9', B: '2' })],
    ['set adds a variable', [setOf('a', input('C', ''))], state({ A: '1', B: '2', C: '' })],
    [
      'unset deletes a variable and ignores a missing one',
      [{ kind: 'unset', environment: 'a', variables: ['A', 'X'] }],
      state({ B: '2' }),
    ],
    [
      'replace deletes other variables',
      [{ ...setOf('a', input('B', '2'), input('Z', '3')), kind: 'replace' } as Operation],
      state({ B: '2', Z: '3' }),
    ],
    [
      'label sets and removes labels',
      [{ kind: 'label', environment: 'a', set: [label('x', '1'), label('b', '')], remove: ['y'] }],
      state({ A: '1', B: '2' }, [label('b', ''), label('x', '1')]),
    ],
    [
      'describe',
      [{ kind: 'describe', environment: 'a', description: encodeUtf8('Shop') }],
      state({ A: '1', B: '2' }, [], 'Shop'),
    ],
    ['delete', [{ kind: 'delete', environment: 'a' }], 'absent'],
    [
      'an operation sees the results of earlier ones',
      [setOf('a', input('C', '3')), { kind: 'unset', environment: 'a', variables: ['C', 'A'] }],
      state({ B: '2' }),
    ],
    [
      'delete and create in one write result in a new environment',
      [{ kind: 'delete', environment: 'a' }, setOf('a', input('N', '1'))],
      { ...state({ N: '1' }), version: 1 },
    ],
  ];
  test.each(cases)('an operation makes its change: %s', (_rule, operations, expected) => {
    const member = started();
    expect(member.apply(writeOf(operations))).toEqual({ kind: 'applied', revision: 2 });
    expect(shown(member)).toEqual(expected);
  });
});

describe('a write without a change creates no revision', () => {
  const cases: [string, Operation[]][] = [
    ['setting a variable to its present value', [setOf('a', input('A', '1'))]],
    ['setting a variable and setting it back', [setOf('a', input('A', '7')), setOf('a', input('A', '1'))]],
    ['unsetting a missing variable', [{ kind: 'unset', environment: 'a', variables: ['X'] }]],
    [
      'replacing an environment with the same variables',
      [{ ...setOf('a', input('B', '2'), input('A', '1')), kind: 'replace' } as Operation],
    ],
    ['creating and deleting an environment', [setOf('z', input('A', '1')), { kind: 'delete', environment: 'z' }]],
    ['restoring the newest revision', [{ kind: 'restore', environment: 'a', revision: at(1) }]],
    [
      'setting a secret with the same hash',
      [setOf('s', secretInput('S', 'x', { value: { kind: 'plain', bytes: encodeUtf8('encrypted again') } }))],
    ],
  ];
  test.each(cases)('no revision is created by %s', (_rule, operations) => {
    const member = started();
    member.apply(writeOf([setOf('s', secretInput('S', 'x'))]));
    expect(member.apply(writeOf(operations))).toEqual({ kind: 'unchanged', revision: 2 });
  });

  test('a variable that is changed and changed back in one write keeps its revision', () => {
    const member = started();
    member.apply(writeOf([setOf('a', input('A', '7')), setOf('a', input('A', '1')), setOf('a', input('B', '3'))]));
    const result = getEnvironment(member.tables, { namespace: 'default', name: 'a', revision: null });
    if (result.kind !== 'found') throw new Error(result.kind);
    expect(result.environment.variable('A')?.changedRevision).toBe(1);
    expect(result.environment.variable('B')?.changedRevision).toBe(2);
  });
});

describe('a write is applied completely or not at all', () => {
  const cases: [string, Operation[], object][] = [
    [
      'it creates an existing environment',
      [setOf('n', input('A', '1')), { kind: 'create', environment: 'a', labels: [], description: encodeUtf8(''), variables: [] }],
      { code: 'already-exists', field: 'operations[1].environment', current: { revision: 1, exists: true, changedBy: 'alice' } },
    ],
    [
      'it changes a missing environment',
      [setOf('n', input('A', '1')), { kind: 'set', environment: 'x', createIfAbsent: false, variables: [] }],
      { code: 'not-found', environment: 'x' },
    ],
    [
      'it changes an environment that it has deleted before',
      [
        { kind: 'delete', environment: 'a' },
        { kind: 'delete', environment: 'a' },
      ],
      { code: 'not-found' },
    ],
    [
      'it adds a variable without a value',
      [setOf('a', input('N', '', { value: null, comment: encodeUtf8('c') }))],
      { code: 'invalid', field: 'operations[0].variables[0].value' },
    ],
    [
      'it restores a revision before the environment existed',
      [{ kind: 'restore', environment: 'n', revision: at(1) }],
      { code: 'not-found', field: 'operations[0].revision' },
    ],
    [
      'it restores a future revision',
      [{ kind: 'restore', environment: 'a', revision: at(99) }],
      { code: 'future-revision', newest: 1 },
    ],
  ];
  test.each(cases)('a write with a refused operation changes nothing: %s', (_rule, operations, refusal) => {
    const member = started();
    expect(member.apply(writeOf(operations))).toMatchObject({ kind: 'refused', refusal });
    expect(shown(member)).toMatchObject({ variables: { A: '1', B: '2' }, version: 1 });
    expect(shown(member, 'n')).toBe('absent');
    expect(member.apply(writeOf([setOf('a', input('A', '2'))]))).toEqual({ kind: 'applied', revision: 2 });
  });
});

function typed(kind: 'set' | 'replace', parts: object) {
  const member = TestMember.bootstrapped();
  member.apply(writeOf([setOf('a', input('N', '1', { type: 'number', comment: encodeUtf8('how many') }))]));
  const result = member.apply(writeOf([{ kind, environment: 'a', createIfAbsent: false, variables: [input('N', '2', parts)] }]));
  const lookup = getEnvironment(member.tables, { namespace: 'default', name: 'a', revision: null });
  if (lookup.kind !== 'found') throw new Error(lookup.kind);
  const variable = lookup.environment.variable('N');
  return [result.kind, variable?.type, decodeUtf8(variable!.comment), decodeUtf8(variable!.value.bytes)];
}

describe('set and replace do not change omitted properties', () => {
  test.each(['set', 'replace'] as const)('%s keeps an omitted type and comment', (kind) => {
    expect(typed(kind, {})).toEqual(['applied', 'number', 'how many', '2']);
    expect(typed(kind, { type: 'none', comment: encodeUtf8('') })).toEqual(['applied', null, '', '2']);
    expect(typed(kind, { value: null, comment: encodeUtf8('new') })).toEqual(['applied', 'number', 'new', '1']);
  });

  test('a value must conform to the present type and to a new one', () => {
    expect(typed('set', { value: { kind: 'plain', bytes: encodeUtf8('many') } }).slice(0, 2)).toEqual(['refused', 'number']);
    expect(typed('set', { value: null, type: 'boolean' }).slice(0, 2)).toEqual(['refused', 'number']);
  });
});

function marked(parts: object) {
  const member = TestMember.bootstrapped();
  member.apply(writeOf([setOf('a', secretInput('S', 'old'), input('P', 'old'))]));
  return member.apply(writeOf([setOf('a', input('S', 'new', parts))]));
}

const changed = (secret: boolean) => ({
  kind: 'refused',
  refusal: { code: 'secret-mark-changed', environment: 'a', variable: 'S', secret },
});

describe('a race never stores a secret as a plain value', () => {
  test('a write that was prepared for a plain variable is refused if the variable became secret', () => {
    expect(marked({})).toEqual(changed(true));
  });

  test('a write that was prepared for a secret is applied', () => {
    expect(marked({ hash: hashOf('new') })).toEqual({ kind: 'applied', revision: 2 });
  });

  test('a write that was prepared for a secret is refused if the variable became plain', () => {
    const member = TestMember.bootstrapped();
    member.apply(writeOf([setOf('a', input('S', 'old'))]));
    expect(member.apply(writeOf([setOf('a', input('S', 'new', { hash: hashOf('new') }))]))).toEqual(changed(false));
  });

  test('the secret mark changes only together with a value', () => {
    expect(marked({ secret: false })).toEqual({ kind: 'applied', revision: 2 });
    expect(marked({ value: null, secret: false })).toEqual(changed(true));
    expect(marked({ value: null, secret: true, comment: encodeUtf8('c') })).toEqual({ kind: 'applied', revision: 2 });
  });
});

describe('the operation restore', () => {
  test('restore returns variables, labels and description to an earlier revision and creates a new one', () => {
    const member = started();
    member.apply(
      writeOf([
        { kind: 'label', environment: 'a', set: [label('x', '1')], remove: [] },
        setOf('a', input('A', '9'), input('C', '3')),
      ]),
    );
    expect(member.apply(writeOf([{ kind: 'restore', environment: 'a', revision: at(1) }]))).toEqual({
      kind: 'applied',
      revision: 3,
    });
    expect(shown(member)).toEqual({ variables: { A: '1', B: '2' }, labels: [], description: '', version: 3 });
  });

  test('restore creates a deleted environment again', () => {
    const member = started();
    member.apply(writeOf([{ kind: 'delete', environment: 'a' }]));
    expect(shown(member, 'a', at(2))).toBe('absent');
    expect(member.apply(writeOf([{ kind: 'restore', environment: 'a', revision: at(1) }]))).toEqual({
      kind: 'applied',
      revision: 3,
    });
    expect(shown(member)).toMatchObject({ variables: { A: '1', B: '2' }, version: 1 });
    const result = getEnvironment(member.tables, { namespace: 'default', name: 'a', revision: null });
    expect(result).toMatchObject({ kind: 'found', environment: { createRevision: 3 } });
  });
});

test('namespaces have separate environments', () => {
  const member = started();
  member.apply(writeOf([setOf('a', input('A', 'other'))]), { namespace: 'team' });
  expect(shown(member)).toMatchObject({ variables: { A: '1', B: '2' } });
  const result = getEnvironment(member.tables, { namespace: 'team', name: 'a', revision: null });
  expect(result).toMatchObject({ kind: 'found', environment: { variableCount: 1 } });
});
