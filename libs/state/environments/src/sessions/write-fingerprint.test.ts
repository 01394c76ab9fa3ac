import { describe, expect, test } from '@jest/globals';
import { fingerprintLevel, type Revision, type VariableValue } from '@env-cli/keyspace';
import { encodeUtf8 } from '@env-cli/support';

import type { Command, CommandBody } from '../commands/command.ts';
import type { Condition, Operation, VariableInput } from '../commands/operation.ts';
import type { CommandResult } from '../results/command-result.ts';
import { hashOf, input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const session = new Uint8Array(16).fill(7);
const reused = { kind: 'refused', refusal: { code: 'sequence-reused', sequence: 1 } };

const send = (member: TestMember, body: CommandBody, parts: Partial<Command> = {}): CommandResult =>
  member.apply(body, { session: { session, sequence: 1, firstIncomplete: 1 }, ...parts });

/** A cluster at this feature level, with an open session. */
function opened(featureLevel = fingerprintLevel): TestMember {
  const member = TestMember.bootstrapped();
  if (featureLevel > 1) member.apply({ kind: 'raise-level', featureLevel });
  member.apply({ kind: 'open-session', session });
  return member;
}

function foundKeyring(member: TestMember): void {
  const key = { wrapped: new Uint8Array(60), check: new Uint8Array(16) };
  member.apply({ kind: 'found-keyring', masterKey: new Uint8Array(8), hashKey: key, dataKey: key });
}

function sealed(text: string, keyId: number): VariableValue {
  const { length } = encodeUtf8(text);
  const bytes = new Uint8Array(length + 16).fill(keyId);
  return { kind: 'sealed', keyId, nonce: new Uint8Array(12).fill(keyId), bytes, plainLengthBytes: length };
}

/** A value that the request does not declare as secret or plain. */
const undeclared = (text: string, parts: Partial<VariableInput> = {}): VariableInput =>
  input('A', text, { value: sealed(text, 1), hash: hashOf(text), facts: { types: 1, unchangedSince: 0 as Revision }, ...parts });
const declared = (text: string, parts: Partial<VariableInput> = {}): VariableInput =>
  input('A', text, { secret: false, ...parts });

const hasText = (text: string, heldSince = 0): Condition => ({
  kind: 'variable-has-text',
  environment: 'a',
  variable: 'A',
  hash: hashOf(text),
  unchangedSince: heldSince as Revision,
});
const label = (key: string, value: string): Operation => ({ kind: 'label', environment: 'a', set: [{ key, value }], remove: [] });
const text = (value: string): Uint8Array => encodeUtf8(value);

describe('a different write with a used sequence is refused', () => {
  const cases: readonly (readonly [string, CommandBody, CommandBody])[] = [
    ['value', writeOf([setOf('a', declared('1'))]), writeOf([setOf('a', declared('2'))])],
    ['sealed value', writeOf([setOf('a', undeclared('1'))]), writeOf([setOf('a', undeclared('2'))])],
    ['variable', writeOf([setOf('a', declared('1'))]), writeOf([setOf('a', declared('1', { name: 'B' }))])],
    ['environment', writeOf([setOf('a', declared('1'))]), writeOf([setOf('b', declared('1'))])],
    ['mark', writeOf([setOf('a', undeclared('1'))]), writeOf([setOf('a', undeclared('1', { secret: true }))])],
    ['type', writeOf([setOf('a', declared('1'))]), writeOf([setOf('a', declared('1', { type: 'number' }))])],
    ['comment', writeOf([setOf('a', declared('1'))]), writeOf([setOf('a', declared('1', { comment: text('') }))])],
    ['number of operations', writeOf([setOf('a')]), writeOf([setOf('a'), { kind: 'delete', environment: 'a' }])],
    [
      'kind of operation',
      writeOf([setOf('a')]),
      writeOf([{ kind: 'replace', environment: 'a', createIfAbsent: true, variables: [] }]),
    ],
    ['flag', writeOf([setOf('a')]), writeOf([{ kind: 'set', environment: 'a', createIfAbsent: false, variables: [] }])],
    ['label', writeOf([setOf('a'), label('ab', 'c')]), writeOf([setOf('a'), label('a', 'bc')])],
    [
      'description',
      writeOf([{ kind: 'create', environment: 'a', labels: [], description: text('x'), variables: [] }]),
      writeOf([{ kind: 'create', environment: 'a', labels: [], description: text('y'), variables: [] }]),
    ],
    [
      'revision',
      writeOf([{ kind: 'restore', environment: 'a', revision: 1 as Revision }]),
      writeOf([{ kind: 'restore', environment: 'a', revision: (2 ** 32 + 1) as Revision }]),
    ],
    ['condition', writeOf([setOf('a')]), writeOf([setOf('a')], [{ kind: 'environment-absent', environment: 'a' }])],
    ['value in a condition', writeOf([setOf('a')], [hasText('1')]), writeOf([setOf('a')], [hasText('2')])],
  ];

  test.each(cases)(
    'a write with a used sequence is refused if it has another %s, and the first result stays',
    (_what, one, other) => {
      const member = opened();
      const first = send(member, one);
      const replay = { kind: 'replayed', outcome: first.kind === 'refused' ? first.refusal.code : first.kind };
      const rows = (['environments', 'changes'] as const).map((table) => member.tables.clone().size(table));
      expect(send(member, other)).toEqual(reused);
      expect((['environments', 'changes'] as const).map((table) => member.tables.size(table))).toEqual(rows);
      expect(send(member, one)).toMatchObject(replay);
      // The order of the variables does not matter.
      const reverse = opened();
      send(reverse, other);
      expect(send(reverse, one)).toEqual(reused);
    },
  );

  test('a write with a used sequence is refused if it has another namespace', () => {
    const member = opened();
    send(member, writeOf([setOf('a')]));
    expect(send(member, writeOf([setOf('a')]), { namespace: 'other' })).toEqual(reused);
  });

  test('fingerprints are in the state, so a different write is refused after a restart or a snapshot too', () => {
    const member = opened();
    const first = send(member, writeOf([setOf('a', declared('1'))]));
    const other = member.restarted();
    for (const one of [member, other]) {
      expect(send(one, writeOf([setOf('a', declared('2'))]))).toEqual(reused);
      expect(send(one, writeOf([setOf('a', declared('1'))]))).toEqual({ ...first, kind: 'replayed', outcome: 'applied' });
    }
    expect(other.tables).toEqual(member.tables);
  });
});

const pair = (a: number, b: number): CommandBody =>
  writeOf([setOf('a', declared(String(a)), declared(String(b), { name: 'B' }))]);

test('a write with a used sequence is refused if two variables exchange their values', () => {
  const member = opened();
  for (let sequence = 1; sequence <= 1000; sequence++) {
    const place = { session: { session, sequence, firstIncomplete: sequence } };
    member.apply(pair(sequence, sequence + 1), place);
    expect(member.apply(pair(sequence + 1, sequence), place)).toMatchObject({ refusal: { code: 'sequence-reused' } });
  }
});

test('a retry gets the first result if its client sends the parts of the request in another order', () => {
  const parts = [setOf('a', declared('1'), declared('2', { name: 'B' })), setOf('b', declared('3'))];
  const conditions = ['a', 'b'].map((environment) => ({ kind: 'environment-absent', environment }) as const);
  const reversed = parts.map(
    (part) => ({ ...part, variables: 'variables' in part ? part.variables.toReversed() : [] }) as Operation,
  );
  const member = opened();
  expect(send(member, writeOf(parts, conditions)).kind).toBe('applied');
  expect(send(member, writeOf(reversed.toReversed(), conditions.toReversed())).kind).toBe('replayed');
});

describe('a retry gets the first result if the member prepares it differently', () => {
  const known = { types: 1, unchangedSince: 9 as Revision };
  const cases: readonly (readonly [string, CommandBody, CommandBody])[] = [
    [
      'its values are encrypted again and were compared with another state',
      writeOf([setOf('a', undeclared('1'))]),
      writeOf([setOf('a', undeclared('1', { value: sealed('1', 2), facts: known }))]),
    ],
    [
      'its condition was compared with another state',
      writeOf([setOf('a')], [hasText('1')]),
      writeOf([setOf('a')], [hasText('1', 9)]),
    ],
    [
      'its member has no keys and decides which values are secret',
      writeOf([setOf('a', undeclared('1'))]),
      writeOf([setOf('a', input('A', '1'))]),
    ],
    [
      'its member has a lower feature level and adds the type of a secret',
      writeOf([setOf('a', undeclared('1', { secret: true }))]),
      writeOf([setOf('a', undeclared('1', { secret: true, type: 'none', facts: null }))]),
    ],
    [
      'its member has a lower feature level and compares the value itself',
      writeOf([setOf('a')], [hasText('1')]),
      writeOf([setOf('a')], [{ kind: 'variable-equals', environment: 'a', variable: 'A', value: text('1'), hash: null }]),
    ],
  ];

  test.each(cases)('a retry gets the first result although it differs: %s', (_why, one, other) => {
    for (const [first, second] of [
      [one, other],
      [other, one],
    ] as const) {
      const member = opened();
      send(member, first);
      expect(send(member, second).kind).toBe('replayed');
    }
  });

  test('a retry gets the first result after the cluster received a keyring with another hash key', () => {
    const member = opened();
    const plain = writeOf([setOf('a', undeclared('1', { value: { kind: 'plain', bytes: text('1') } }))]);
    const later = writeOf([setOf('a', undeclared('1', { hash: hashOf('of another key') }))]);
    send(member, plain);
    foundKeyring(member);
    expect(send(member, later).kind).toBe('replayed');
    // A member that has not applied the keyring yet still uses the hash key of the cluster.
    const place = { session: new Uint8Array(16).fill(8), sequence: 1, firstIncomplete: 1 };
    member.apply({ kind: 'open-session', session: place.session });
    send(member, plain, { session: place });
    expect(send(member, later, { session: place }).kind).toBe('replayed');
  });
});

test('a session from before fingerprints returns the stored result for any write with a used sequence', () => {
  const member = opened(fingerprintLevel - 1);
  send(member, writeOf([setOf('a', declared('1'))]));
  const other = writeOf([setOf('a', declared('2'))]);
  expect(send(member, other).kind).toBe('replayed');
  member.apply({ kind: 'raise-level', featureLevel: fingerprintLevel });
  for (const one of [member, member.restarted()]) expect(send(one, other).kind).toBe('replayed');
});
