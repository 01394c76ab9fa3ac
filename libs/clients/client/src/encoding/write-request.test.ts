import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { VariableType, WriteRequestSchema } from '@env-cli/wire';
import { describe, expect, test } from '@jest/globals';

import type { Condition, Operation } from '../environments/operation.ts';
import { wireWrite, writeAtHome } from './write-request.ts';

describe('a write becomes a request of the API', () => {
  test.each<[Operation, NonNullable<MessageInitShape<typeof WriteRequestSchema>['operations']>[number]]>([
    [
      {
        kind: 'create',
        environment: 'e',
        variables: { A: '1', B: { value: '', secret: true } },
        labels: { t: 'p', u: '' },
        description: 'd',
      },
      {
        environment: 'e',
        action: {
          case: 'create',
          value: {
            variables: [
              { name: 'A', value: '1' },
              { name: 'B', secret: true },
            ],
            labels: { t: 'p', u: '' },
            description: 'd',
          },
        },
      },
    ],
    [
      { kind: 'create', environment: 'e' },
      { environment: 'e', action: { case: 'create', value: {} } },
    ],
    [
      { kind: 'set', environment: 'e', variables: { A: { value: '1', secret: false, type: 'url', comment: '' } } },
      {
        environment: 'e',
        action: {
          case: 'set',
          value: { variables: [{ name: 'A', value: '1', secret: false, type: VariableType.URL, comment: '' }] },
        },
      },
    ],
    [
      {
        kind: 'set',
        environment: 'e',
        variables: {
          A: { sealed: 's' },
          B: { keepValue: true, removesType: true, expireTime: null },
          C: { keepValue: true, fromRevision: 3 },
          D: { template: '', noGuess: true, expireTime: new Date(1_500) },
        },
      },
      {
        environment: 'e',
        action: {
          case: 'set',
          value: {
            variables: [
              { name: 'A', sealed: 's' },
              { name: 'B', keepValue: true, type: VariableType.UNSPECIFIED, expireTime: {} },
              { name: 'C', fromRevision: 3n },
              { name: 'D', template: '', noGuess: true, expireTime: { seconds: 1n, nanos: 500_000_000 } },
            ],
          },
        },
      },
    ],
    [
      { kind: 'replace', environment: 'e', variables: {}, createIfAbsent: true },
      { environment: 'e', action: { case: 'replace', value: { createIfAbsent: true } } },
    ],
    [
      { kind: 'unset', environment: 'e', names: ['A', ''] },
      { environment: 'e', action: { case: 'unset', value: { names: ['A', ''] } } },
    ],
    [
      { kind: 'label', environment: 'e', set: { a: 'b' }, remove: ['c'] },
      { environment: 'e', action: { case: 'label', value: { set: { a: 'b' }, remove: ['c'] } } },
    ],
    [
      { kind: 'describe', environment: 'e', description: '' },
      { environment: 'e', action: { case: 'describe', value: {} } },
    ],
    [
      { kind: 'delete', environment: 'e' },
      { environment: 'e', action: { case: 'delete', value: {} } },
    ],
    [
      { kind: 'restore', environment: 'e', revision: 9 },
      { environment: 'e', action: { case: 'restore', value: { revision: 9n } } },
    ],
  ])('the request has the operation %j', (operation, meant) => {
    expect(wireWrite('n', { operations: [operation, operation] }, { reason: 'why' })).toEqual(
      create(WriteRequestSchema, {
        namespace: 'n',
        operations: [meant, meant],
        reason: 'why',
      }),
    );
  });

  test.each([
    [{}, {}],
    [{ names: ['a', 'b'] }, { names: ['a', 'b'] }],
    [{ timeoutMs: 1_500 }, { timeout: { seconds: 1n, nanos: 500_000_000 } }],
  ])('the request has the mirrors that a write waits for: %j', (awaited, meant) => {
    expect(wireWrite('n', { operations: [{ kind: 'delete', environment: 'e' }] }, { awaitMirrors: awaited })).toEqual(
      create(WriteRequestSchema, {
        namespace: 'n',
        operations: [{ environment: 'e', action: { case: 'delete', value: {} } }],
        awaitMirrors: meant,
      }),
    );
  });

  test.each<[Condition, NonNullable<MessageInitShape<typeof WriteRequestSchema>['conditions']>[number]]>([
    [
      { kind: 'exists', environment: 'e' },
      { environment: 'e', demand: { case: 'exists', value: true } },
    ],
    [
      { kind: 'absent', environment: 'e' },
      { environment: 'e', demand: { case: 'exists', value: false } },
    ],
    [
      { kind: 'at-revision', environment: 'e', revision: 0 },
      { environment: 'e', demand: { case: 'modifyRevision', value: 0n } },
    ],
    [
      { kind: 'variable-at-revision', environment: 'e', variable: 'A', revision: 0 },
      { environment: 'e', demand: { case: 'variable', value: { name: 'A', demand: { case: 'modifyRevision', value: 0n } } } },
    ],
    [
      { kind: 'variable-equals', environment: 'e', variable: 'A', value: '' },
      { environment: 'e', demand: { case: 'variable', value: { name: 'A', demand: { case: 'value', value: '' } } } },
    ],
  ])('the request has the condition %j', (condition, meant) => {
    expect(wireWrite('n', { operations: [], conditions: [condition] }, {})).toEqual(
      create(WriteRequestSchema, {
        namespace: 'n',
        conditions: [meant],
      }),
    );
  });
});

test('a request keeps its content when it gets a home, also a label with the name __proto__', () => {
  const set = Object.fromEntries([['__proto__', 'a']]);
  const request = wireWrite('n', { operations: [{ kind: 'label', environment: 'e', set }] }, {});
  const { home, operations } = fromBinary(WriteRequestSchema, writeAtHome(toBinary(WriteRequestSchema, request), 'eu'));
  const labels = operations.map(({ action }) => action.case === 'label' && Object.entries(action.value.set));
  expect([home, labels]).toEqual(['eu', [[['__proto__', 'a']]]]);
});

test.each<[string, Operation]>([
  ['half of a surrogate pair', { kind: 'set', environment: 'e', variables: { X: 'a\uD800b' } }],
  ['a negative revision', { kind: 'restore', environment: 'e', revision: -1 }],
  ['an invalid time', { kind: 'set', environment: 'e', variables: { X: { value: '', expireTime: new Date(Number.NaN) } } }],
])('a write with %s is rejected', (_why, operation) => {
  expect(() => wireWrite('', { operations: [operation] }, {})).toThrow(expect.objectContaining({ reason: 'INVALID_FIELD' }));
});
