import { describe, expect, test } from '@jest/globals';
import { type Revision, type VariableCursor, variableTypes } from '@env-cli/keyspace';
import { encodeUtf8 } from '@env-cli/support';

import type { CommandBody } from '../commands/command.ts';
import { encodeCommand } from '../commands/command-codec.ts';
import { getEnvironment } from '../reads/get-environment.ts';
import { featureLevelMax } from '../commands/feature-levels.ts';
import { defaultLimits } from '../limits/cluster-limits.ts';
import type { Condition, VariableInput } from '../commands/operation.ts';
import type { CommandResult } from '../results/command-result.ts';
import { commandOf, hashOf, input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { refusalOfCommand } from '../validation/command-rules.ts';
import { typesOfValue } from '../validation/variable-type-rules.ts';

const fill = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte);
const wrapped = (byte: number) => ({ wrapped: fill(60, byte), check: fill(16, byte) });
let seals = 0;

/** A value from a request that does not declare whether it is secret. The API encrypts it with a new nonce. */
function undeclared(name: string, text: string, parts: Partial<VariableInput> & { heldSince?: number } = {}): VariableInput {
  const { heldSince = 0, ...others } = parts;
  const bytes = encodeUtf8(text);
  return input(name, text, {
    value: {
      kind: 'sealed',
      keyId: 1,
      nonce: fill(12, ++seals),
      bytes: fill(bytes.length + 16, seals),
      plainLengthBytes: bytes.length,
    },
    hash: hashOf(text),
    facts: { types: typesOfValue(bytes), unchangedSince: heldSince as Revision },
    ...others,
  });
}

/** A cluster with keys, at the newest feature level. */
function sealingMember(): TestMember {
  const member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel: featureLevelMax });
  member.apply({ kind: 'found-keyring', masterKey: fill(8, 1), hashKey: wrapped(1), dataKey: wrapped(2) });
  return member;
}

const set = (member: TestMember, ...variables: VariableInput[]): CommandResult =>
  member.apply(writeOf([setOf('a', ...variables)]));

function variable(member: TestMember, name: string): VariableCursor {
  const result = getEnvironment(member.tables, { namespace: 'default', name: 'a', revision: null });
  if (result.kind !== 'found') throw new Error('the environment is not there');
  return result.environment.cursorAt(name)!;
}

const has = (text: string, heldSince = 0): Condition => ({
  kind: 'variable-has-text',
  environment: 'a',
  variable: 'A',
  hash: hashOf(text),
  unchangedSince: heldSince as Revision,
});

const holds = (member: TestMember, condition: Condition): boolean =>
  member.apply(writeOf([setOf('b')], [condition])).kind !== 'refused';

/** A write to two environments, so that `writeBytesMax` applies to it. */
const setTwo = (parts: Partial<VariableInput>): CommandBody =>
  writeOf(['a', 'b'].map((environment) => setOf(environment, input('A', 'x', parts))));

const lengthOf = (body: CommandBody): number => encodeCommand(commandOf(body)).length;

/** The names of the types that a value conforms to. */
const typesOf = (text: string): string[] => {
  const types = typesOfValue(encodeUtf8(text));
  return variableTypes.filter((_type, place) => (types & (1 << place)) !== 0);
};

describe('a value that the request does not declare as secret or plain', () => {
  test('an undeclared value stays encrypted in a variable that is not secret', () => {
    const member = sealingMember();
    expect(set(member, undeclared('A', 'x')).kind).toBe('applied');
    expect(variable(member, 'A')).toMatchObject({ secret: false, sealed: true, hash: hashOf('x'), plainLengthBytes: 1 });
  });

  test('an undeclared value does not change a secret to a plain variable', () => {
    const member = sealingMember();
    set(member, { ...undeclared('A', 'x'), secret: true });
    expect(set(member, undeclared('A', 'y')).kind).toBe('applied');
    expect(variable(member, 'A')).toMatchObject({ secret: true, hash: hashOf('y') });
  });

  test('an undeclared value keeps the type of the variable and must conform to it', () => {
    const member = sealingMember();
    set(member, undeclared('PORT', '80', { type: 'number' }));
    expect(set(member, undeclared('PORT', '81')).kind).toBe('applied');
    expect(variable(member, 'PORT').type).toBe('number');
    expect(set(member, undeclared('PORT', 'eighty'))).toMatchObject({
      refusal: { code: 'invalid', field: 'operations[0].variables[0].value', problem: expect.stringContaining('decimal number') },
    });
  });

  test('of several values with a wrong type, the first one of the request is refused, and no variable changes', () => {
    const member = sealingMember();
    set(member, ...['A', 'B', 'C', 'D'].map((name) => undeclared(name, '80', { type: 'number' })));
    const inputs = [undeclared('A', '81'), undeclared('C', 'eighty'), undeclared('D', 'eighty'), undeclared('B', 'eighty')];
    expect(set(member, ...inputs)).toMatchObject({ refusal: { code: 'invalid', field: 'operations[0].variables[1].value' } });
    expect(variable(member, 'A').hash).toEqual(hashOf('80'));
  });

  test('an undeclared value changes nothing if the variable already has this value, encrypted or not', () => {
    const member = sealingMember();
    set(member, undeclared('A', 'x'));
    expect(set(member, undeclared('A', 'x')).kind).toBe('unchanged');
    const plain = set(member, input('B', 'x', { secret: false }));
    const heldSince = plain.kind === 'applied' ? plain.revision : 0;
    expect(set(member, undeclared('B', 'x', { heldSince })).kind).toBe('unchanged');
    // The variable has changed since the proposer read it.
    set(member, input('B', 'y', { secret: false }));
    expect(set(member, undeclared('B', 'x', { heldSince })).kind).toBe('applied');
  });

  test('the overhead of encryption does not reduce the capacity of an environment', () => {
    const limits = { environmentBytesMax: 400, writeBytesMax: 400 };
    const member = TestMember.bootstrapped(limits);
    member.apply({ kind: 'raise-level', featureLevel: featureLevelMax });
    const text = 'x'.repeat(60);
    const names = ['A', 'B', 'C', 'D'];
    expect(set(member, ...names.map((name) => undeclared(name, text))).kind).toBe('applied');
    expect(set(member, ...[...names, 'E', 'F'].map((name) => undeclared(name, text + text)))).toMatchObject({
      refusal: { code: 'too-large', limit: 'environmentBytesMax' },
    });
  });
});

test('a write of undeclared values can be as large as one of declared values, even before the encryption', () => {
  const declared = setTwo({ secret: false });
  const open = setTwo({ hash: hashOf('x'), facts: { types: 0, unchangedSince: 0 as Revision } });
  const limits = { ...defaultLimits, writeBytesMax: lengthOf(declared) };
  expect(lengthOf(open)).toBeGreaterThan(limits.writeBytesMax);
  expect(refusalOfCommand(commandOf(open), lengthOf(open), limits)).toBeNull();
});

describe('the condition that a variable has a value', () => {
  test('a condition compares encrypted values by their hashes', () => {
    const member = sealingMember();
    expect(holds(member, has('x'))).toBe(false);
    for (const secret of [false, true]) {
      set(member, { ...undeclared('A', 'x'), secret: secret ? true : null });
      expect([holds(member, has('x')), holds(member, has('y'))]).toEqual([true, false]);
    }
  });

  test('a condition on a plain value holds if it has not changed since the proposer compared it', () => {
    const member = sealingMember();
    const written = set(member, input('A', 'x', { secret: false }));
    const revision = written.kind === 'applied' ? written.revision : 0;
    expect([holds(member, has('x', revision)), holds(member, has('y'))]).toEqual([true, false]);
    set(member, input('A', 'z', { secret: false }));
    expect(holds(member, has('x', revision))).toBe(false);
  });
});

test('a data key is not added if the master key that wraps it was replaced', () => {
  const member = sealingMember();
  const extend = (version: number): CommandBody => ({ kind: 'extend-keyring', version, key: wrapped(9) });
  const rewrap = { kind: 'rewrap-keys', version: 1, masterKey: fill(8, 5), hashKey: wrapped(6), dataKeys: [wrapped(7)] } as const;
  expect(member.apply(rewrap).kind).toBe('applied');
  expect(member.apply(extend(1)).kind).toBe('unchanged');
  expect(member.apply(extend(2)).kind).toBe('applied');
});

test('the types of a value are those whose rule it follows', () => {
  expect(typesOf('80')).toEqual(['string', 'number', 'json']);
  expect(typesOf('80 ')).toEqual(['string', 'json']);
  expect(typesOf('true')).toEqual(['string', 'boolean', 'json', 'bytes']);
  expect(typesOf('30s')).toEqual(['string', 'duration']);
  expect(typesOf('https://example.org/')).toEqual(['string', 'url']);
  expect(typesOf('{"a": [1]}')).toEqual(['string', 'json']);
  expect(typesOf('')).toEqual(['string', 'bytes']);
  expect(typesOf('10.0.0.1')).toEqual(['string']);
});
