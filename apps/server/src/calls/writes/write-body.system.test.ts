import { createSecretKey } from 'node:crypto';

import { describe, expect, test } from '@jest/globals';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { encodeCommand, keyedHash as pureKeyedHash, type VariableInput } from '@env-cli/environments';
import { toRevision } from '@env-cli/keyspace';
import { WriteRequestSchema } from '@env-cli/wire';

import { Refused } from '../errors/refusal.ts';
import { keyedHash } from '../secrets/keyed-hash.ts';
import { MarkedInputs } from './marked-inputs.ts';
import { needsState, writeBodyOf } from './write-body.ts';

const hashKeyBytes = new Uint8Array(32).fill(1);
const hashKey = createSecretKey(hashKeyBytes);
const known = {
  of: (environment: string, variable: string) => {
    const secret = `${environment} ${variable}` === 'a KEY';
    const common = { type: 'number', valueBytes: new Uint8Array(), changedRevision: toRevision(1) } as const;
    return environment === 'none' ? null : { ...common, secret, isHashed: secret };
  },
};

function bodyOf(init: MessageInitShape<typeof WriteRequestSchema>) {
  const request = create(WriteRequestSchema, init);
  return writeBodyOf(request, new MarkedInputs(known, hashKey, request.operations.length));
}

const set = (environment: string, name: string, secret?: boolean) =>
  ({
    environment,
    action: { case: 'set', value: { variables: [{ name, value: 'v', ...(secret === undefined ? {} : { secret }) }] } },
  }) as const;

const setTyped = (environment: string, name: string) =>
  ({ environment, action: { case: 'set', value: { variables: [{ name, value: 'v', secret: true, type: 1 }] } } }) as const;

function hashesOf(init: MessageInitShape<typeof WriteRequestSchema>): (boolean | string)[] {
  return bodyOf(init).operations.flatMap((operation) => {
    const variables: readonly (VariableInput | string)[] = 'variables' in operation ? operation.variables : [];
    return variables.map((variable) => (typeof variable === 'string' ? variable : variable.hash !== null));
  });
}

describe('a value has a hash if its variable is secret after the previous operations', () => {
  const cases = [
    ['an undeclared value of a secret', [set('a', 'KEY')], [true]],
    ['the same variable in another environment', [set('b', 'KEY')], [false]],
    ['the write declares a secret', [set('b', 'KEY', true)], [true]],
    ['the write declares a plain value', [set('a', 'KEY', false)], [false]],
    ['an earlier operation declares a secret', [set('b', 'KEY', true), set('b', 'KEY')], [true, true]],
    [
      'an earlier operation deletes the environment',
      [{ environment: 'a', action: { case: 'delete', value: {} } }, set('a', 'KEY')],
      [false],
    ],
    [
      'an earlier operation deletes the variable',
      [{ environment: 'a', action: { case: 'unset', value: { names: ['KEY'] } } }, set('a', 'KEY')],
      ['KEY', false],
    ],
    [
      'an earlier operation replaces the variables',
      [{ environment: 'a', action: { case: 'replace', value: { variables: [{ name: 'B', value: '' }] } } }, set('a', 'KEY')],
      [false, false],
    ],
    [
      'a replacement keeps the variable',
      [{ environment: 'a', action: { case: 'replace', value: { variables: [{ name: 'KEY', value: '' }] } } }, set('a', 'KEY')],
      [true, true],
    ],
    [
      'the mark is declared after a restore',
      [{ environment: 'a', action: { case: 'restore', value: { revision: 1n } } }, setTyped('a', 'KEY'), set('a', 'KEY')],
      [true, true],
    ],
  ] as const;
  test.each(cases)('a value has a hash if its variable is secret: %s', (_why, operations, hashed) => {
    expect(hashesOf({ operations: operations as never })).toEqual(hashed);
  });
});

test('a write must declare the secret mark for variables of a restored environment', () => {
  const operations = [{ environment: 'a', action: { case: 'restore', value: { revision: 1n } } }, set('a', 'KEY')] as const;
  expect(() => bodyOf({ operations: operations as never })).toThrow(Refused);
});

test('a keyed hash is the first half of HMAC-SHA256 of the value (RFC 4231, case 1)', () => {
  const hash = keyedHash(createSecretKey(new Uint8Array(20).fill(0x0b)), new TextEncoder().encode('Hi There'));
  expect(Buffer.from(hash).toString('hex')).toBe('b0344c61d8db38535ca8afceaf0bf12b');
});

const equals = (environment: string, name: string) =>
  ({ environment, demand: { case: 'variable', value: { name, demand: { case: 'value', value: 'v' } } } }) as const;

test('a condition contains a plain value only if the variable exists and is not secret', () => {
  const { conditions } = bodyOf({ conditions: [equals('a', 'KEY'), equals('a', 'PLAIN'), equals('none', 'X')] });
  const value = new TextEncoder().encode('v');
  expect(conditions).toMatchObject([
    { value: null, hash: keyedHash(hashKey, value) },
    { value, hash: null },
    { value: null, hash: null },
  ]);
});

test('revision 0 in a condition means that the environment or variable does not exist', () => {
  const { conditions } = bodyOf({
    conditions: [
      { environment: 'a', demand: { case: 'modifyRevision', value: 0n } },
      { environment: 'a', demand: { case: 'variable', value: { name: 'X', demand: { case: 'modifyRevision', value: 0n } } } },
      { environment: 'a', demand: { case: 'modifyRevision', value: 7n } },
    ],
  });
  expect(conditions.map(({ kind }) => kind)).toEqual(['environment-absent', 'variable-absent', 'environment-at-revision']);
});

test('a condition on a value contains only its hash, because the value can belong to a secret', () => {
  const demand = { case: 'variable', value: { name: 'KEY', demand: { case: 'value', value: 'sk_live_1' } } } as const;
  const body = bodyOf({
    conditions: [{ environment: 'a', demand }],
    operations: [{ environment: 'b', action: { case: 'delete', value: {} } }],
  });
  const hash = keyedHash(hashKey, new TextEncoder().encode('sk_live_1'));
  expect(body.conditions).toEqual([{ kind: 'variable-equals', environment: 'a', variable: 'KEY', value: null, hash }]);
  const requestId = { member: 1, startNonce: 1, counter: 1 };
  const frame = { level: 1, group: 1, namespace: 'default', principal: 'p', authorisationRevision: 0, session: null, requestId };
  const command = encodeCommand({ ...frame, reason: new Uint8Array(), body });
  expect(Buffer.from(command).includes('sk_live_1')).toBe(false);
  expect(Buffer.from(command).includes(Buffer.from(hash))).toBe(true);
});

test('the hash of the API equals the hash of the state machine', () => {
  for (const text of ['y'.repeat(4096), 'y'.repeat(4097), '', 'x', 'ö'.repeat(100_000)]) {
    const bytes = new TextEncoder().encode(text);
    expect(Buffer.from(keyedHash(hashKey, bytes))).toEqual(Buffer.from(pureKeyedHash(hashKeyBytes, bytes)));
  }
});

describe('an invalid request is refused with its field', () => {
  const cases = [
    ['an operation has no action', { operations: [{ environment: 'a' }] }, 'operations[0]'],
    ['a condition has no demand', { conditions: [{ environment: 'a' }] }, 'conditions[0]'],
    [
      'a revision is negative',
      { conditions: [{ environment: 'a', demand: { case: 'modifyRevision', value: -1n } }] },
      'conditions[0].modify_revision',
    ],
    [
      'a revision is greater than 2^53 - 1',
      { operations: [{ environment: 'a', action: { case: 'restore', value: { revision: 2n ** 53n } } }] },
      'operations[0].revision',
    ],
    [
      'the type is unknown',
      { operations: [{ environment: 'a', action: { case: 'set', value: { variables: [{ name: 'A', type: 99 }] } } }] },
      'operations[0].variables[0].type',
    ],
  ] as const;
  test.each(cases)('an invalid request is refused with its field: %s', (_why, init, field) => {
    let refusal: unknown;
    try {
      bodyOf(init as never);
    } catch (error) {
      refusal = (error as Refused).refusal;
    }
    expect(refusal).toMatchObject({ code: 'invalid', field });
  });
});

test('only a write with undeclared values must read the present state', () => {
  const requests = [undefined, false, true].map((secret) =>
    create(WriteRequestSchema, { operations: [set('a', 'KEY', secret)] as never }),
  );
  expect(requests.map((request) => needsState(request, true))).toEqual([true, false, false]);
  expect(requests.map((request) => needsState(request, false))).toEqual([true, false, true]);
});
