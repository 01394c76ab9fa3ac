import { describe, expect, test } from '@jest/globals';
import type { Revision } from '@env-cli/keyspace';
import { encodeUtf8 } from '@env-cli/support';

import { keyedHash } from '../secrets/keyed-hash.ts';
import type { Condition } from '../commands/operation.ts';
import { bootstrapHashKey, hashOf, input, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const at = (revision: number): Revision => revision as Revision;

/** `a` has A=1 (revision 1), B=2 and the secret S=x (revision 2). `d` was deleted at revision 4. */
function started(): TestMember {
  const member = TestMember.bootstrapped();
  member.apply(writeOf([setOf('a', input('A', '1'))]));
  member.apply(writeOf([setOf('a', input('B', '2'), secretInput('S', 'x'))]), { principal: 'bob' });
  member.apply(writeOf([setOf('d', input('A', '1'))]));
  member.apply(writeOf([{ kind: 'delete', environment: 'd' }]), { principal: 'carol' });
  return member;
}

const value = (text: string) => encodeUtf8(text);

describe('a write is applied if all conditions hold', () => {
  const cases: [string, Condition, boolean][] = [
    ['an environment that never existed is absent', { kind: 'environment-absent', environment: 'n' }, true],
    ['a deleted environment is absent', { kind: 'environment-absent', environment: 'd' }, true],
    ['an existing environment is not absent', { kind: 'environment-absent', environment: 'a' }, false],
    ['an environment exists', { kind: 'environment-exists', environment: 'a' }, true],
    ['a deleted environment does not exist', { kind: 'environment-exists', environment: 'd' }, false],
    ['the environment has this revision', { kind: 'environment-at-revision', environment: 'a', revision: at(2) }, true],
    ['the environment has a newer revision', { kind: 'environment-at-revision', environment: 'a', revision: at(1) }, false],
    [
      'the revision of the deletion does not match',
      { kind: 'environment-at-revision', environment: 'd', revision: at(4) },
      false,
    ],
    ['the variable has this revision', { kind: 'variable-at-revision', environment: 'a', variable: 'A', revision: at(1) }, true],
    [
      'the revision of the environment is not that of the variable',
      { kind: 'variable-at-revision', environment: 'a', variable: 'A', revision: at(2) },
      false,
    ],
    ['the variable is absent', { kind: 'variable-absent', environment: 'a', variable: 'X' }, true],
    ['the variable is absent because the environment is', { kind: 'variable-absent', environment: 'n', variable: 'X' }, true],
    ['the variable exists', { kind: 'variable-absent', environment: 'a', variable: 'A' }, false],
    ['the value is equal', { kind: 'variable-equals', environment: 'a', variable: 'B', value: value('2'), hash: null }, true],
    ['the value differs', { kind: 'variable-equals', environment: 'a', variable: 'B', value: value('3'), hash: null }, false],
    [
      'the secret has this hash',
      { kind: 'variable-equals', environment: 'a', variable: 'S', value: null, hash: hashOf('x') },
      true,
    ],
    [
      'the secret has another hash',
      { kind: 'variable-equals', environment: 'a', variable: 'S', value: null, hash: hashOf('y') },
      false,
    ],
    [
      'the plain variable has this hash',
      { kind: 'variable-equals', environment: 'a', variable: 'B', value: null, hash: keyedHash(bootstrapHashKey, value('2')) },
      true,
    ],
    [
      'the plain variable has another hash',
      { kind: 'variable-equals', environment: 'a', variable: 'B', value: null, hash: keyedHash(bootstrapHashKey, value('3')) },
      false,
    ],
    [
      'a secret is never compared by its plain value',
      { kind: 'variable-equals', environment: 'a', variable: 'S', value: value('x'), hash: null },
      false,
    ],
  ];
  test.each(cases)('a condition decides whether the write is applied: %s', (_why, condition, holds) => {
    const member = started();
    const result = member.apply(writeOf([setOf('z', input('Z', '1'))], [condition]));
    expect(result).toMatchObject(
      holds ? { kind: 'applied', revision: 5 } : { kind: 'refused', refusal: { code: 'condition-failed' } },
    );
  });
});

/** The result of a write whose second condition fails. */
function failed(condition: Condition) {
  const holds = { kind: 'environment-exists', environment: 'a' } as const;
  return started().apply(writeOf([setOf('z', input('Z', '1'))], [holds, condition]));
}

describe('a failed condition returns the present state', () => {
  test('a failed condition returns the revision of the environment, its author and its time', () => {
    expect(failed({ kind: 'environment-at-revision', environment: 'a', revision: at(1) })).toEqual({
      kind: 'refused',
      refusal: {
        code: 'condition-failed',
        field: 'conditions[1]',
        environment: 'a',
        variable: '',
        current: { revision: 2, exists: true, changedBy: 'bob', changedAtMs: 1_700_000_000_030, variable: null },
      },
    });
  });

  test('a failed condition reports a deletion', () => {
    expect(failed({ kind: 'environment-exists', environment: 'd' })).toMatchObject({
      refusal: { current: { revision: 4, exists: false, changedBy: 'carol' } },
    });
  });

  test('a failed condition returns the revision and the value of a variable', () => {
    expect(failed({ kind: 'variable-equals', environment: 'a', variable: 'A', value: value('9'), hash: null })).toMatchObject({
      refusal: {
        variable: 'A',
        current: { variable: { revision: 1, secret: false, value: value('1'), hash: null, valueBytes: 1 } },
      },
    });
  });

  test('a failed condition returns the hash of a secret and never its value', () => {
    expect(failed({ kind: 'variable-absent', environment: 'a', variable: 'S' })).toMatchObject({
      refusal: { current: { variable: { revision: 2, secret: true, value: null, hash: hashOf('x'), valueBytes: 1 } } },
    });
  });
});

test('conditions see the state before the operations of the write', () => {
  const absent = { kind: 'environment-absent', environment: 'z' } as const;
  expect(started().apply(writeOf([setOf('z', input('Z', '1'))], [absent]))).toEqual({ kind: 'applied', revision: 5 });
});

test('hashing values for conditions counts as work, so that an entry has a limit', () => {
  const member = started();
  const text = 'x'.repeat(256 * 1024);
  member.apply(writeOf([setOf('large', input('A', text))]));
  const hash = keyedHash(bootstrapHashKey, value(text));
  const equals: Condition = { kind: 'variable-equals', environment: 'large', variable: 'A', value: null, hash };
  const write = (count: number) => {
    const conditions = Array.from({ length: count }, () => equals);
    return member.apply(writeOf([setOf('z', input('Z', String(count)))], conditions));
  };
  expect(write(10)).toMatchObject({ kind: 'applied' });
  expect(write(20)).toMatchObject({ kind: 'refused', refusal: { code: 'too-large', limit: 'commandRowsMax' } });
});
