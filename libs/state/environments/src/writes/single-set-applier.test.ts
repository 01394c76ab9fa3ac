import assert from 'node:assert/strict';
import { describe, expect, test } from '@jest/globals';
import {
  MemoryTables,
  type PropertyName,
  propertyRules,
  PropertySection,
  readProgress,
  type Revision,
  tableNames,
} from '@env-cli/keyspace';
import { encodeUtf8, hexOf } from '@env-cli/support';
import * as fc from 'fast-check';

import { StateMachine } from '../apply/state-machine.ts';
import type { Command, CommandBody } from '../commands/command.ts';
import { featureLevelMax } from '../commands/feature-levels.ts';
import type { Operation, VariableInput } from '../commands/operation.ts';
import { UnsupportedVersion } from '../commands/unsupported-version.ts';
import { defaultLimits, type Limits } from '../limits/cluster-limits.ts';
import { bootstrapOf, bytesOf, hashOf, input, mirrorOf, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { typesOfValue } from '../validation/variable-type-rules.ts';

const fill = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte);
const sessionId = fill(16, 7);
const wrapped = { wrapped: fill(60, 1), check: fill(16, 1) };

const keyring: CommandBody = { kind: 'found-keyring', masterKey: fill(8, 1), hashKey: wrapped, dataKey: wrapped };
const limitsOf = (limits: Partial<Limits>): CommandBody => ({ kind: 'set-limits', limits: { ...defaultLimits, ...limits } });
const plain = (name: string, text: string): VariableInput => input(name, text, { secret: false });
const inSession = (sequence: number, firstIncomplete = 1) => ({ session: { session: sessionId, sequence, firstIncomplete } });

function sealed(name: string, text: string, parts: Partial<VariableInput> = {}): VariableInput {
  const bytes = encodeUtf8(text);
  const value = {
    kind: 'sealed',
    keyId: 1,
    nonce: fill(12, 1),
    bytes: fill(bytes.length + 16, 2),
    plainLengthBytes: bytes.length,
  } as const;
  return input(name, text, {
    value,
    hash: hashOf(text),
    facts: { types: typesOfValue(bytes), unchangedSince: 0 as Revision },
    ...parts,
  });
}

/** A member with direct writes, and the reference without them. */
class Members {
  readonly direct = new TestMember();
  readonly #reference = new TestMember(new MemoryTables(), new StateMachine({ hasDirectWrites: false }));

  /** The environment `shop/prod` exists, with the variables B and D. */
  constructor(featureLevel = featureLevelMax) {
    const variables = [plain('B', 'old'), input('D', '1', { type: 'number', comment: encodeUtf8('a number') })];
    const labels = [{ key: 'tier', value: 'web' }];
    this.apply(
      bootstrapOf(),
      { kind: 'raise-level', featureLevel },
      { kind: 'open-session', session: sessionId },
      writeOf([{ kind: 'create', environment: 'shop/prod', labels, description: encodeUtf8('The shop'), variables }]),
    );
  }

  apply(...bodies: readonly CommandBody[]): void {
    this.entry(bodies.map((body) => bytesOf(body)));
  }

  setProperties(properties: PropertySection): void {
    for (const member of [this.direct, this.#reference]) member.setProperties('shop/prod', properties);
  }

  /** Applies an entry to both members, and compares the results and all rows. */
  entry(commands: readonly Uint8Array[]): void {
    assert.deepEqual(this.direct.entry(commands), this.#reference.entry(commands));
    assert.deepEqual(rowsOf(this.direct), rowsOf(this.#reference));
    assert.equal(this.#reference.directWrites, 0);
  }
}

function rowsOf({ tables }: TestMember): string[] {
  return tableNames.flatMap((table) =>
    tables
      .range(table, { limit: 10_000 })
      .map(({ key, value }) => `${table} ${hexOf(key)} ${Buffer.from(value).toString('hex')}`),
  );
}

const set = (variable: VariableInput, parts: Partial<Command> = {}, environment = 'shop/prod'): Uint8Array =>
  bytesOf(writeOf([setOf(environment, variable)]), parts);
const ordinary = plain('B', 'new');

const mirror = (name: string, value: string): CommandBody => ({
  kind: 'create-mirror',
  definition: mirrorOf(name, { labels: [{ kind: 'in', key: 'tier', values: [value] }] }),
});

describe('a write of one variable has the same result and the same rows on the direct path', () => {
  test.each<[string, readonly CommandBody[], Uint8Array]>([
    ['a new value', [], set(ordinary)],
    ['a new first variable', [], set(plain('A', ''))],
    ['a new variable between two others', [], set(plain('C', 'é'))],
    ['a new last variable', [], set(plain('E', 'x'.repeat(70_000)))],
    ['a variable that keeps its type and comment', [], set(plain('D', '2'))],
    ['a new comment without a value', [], set(input('B', '', { value: null, comment: encodeUtf8('why') }))],
    ['an encrypted value', [keyring], set(sealed('B', 'new'), inSession(1))],
    ['a secret', [keyring], set(sealed('B', 'new', { secret: true, type: 'string', facts: null }), inSession(1))],
    ['a guess that marks nothing', [keyring], set(sealed('B', 'new', { guess: 'proposed' }), inSession(1))],
    ['a write in a session', [], set(ordinary, inSession(1))],
    ['a write without a fingerprint', [], set(input('B', 'new'), inSession(1))],
    ['a long principal', [], set(ordinary, { principal: 'ü'.repeat(100) })],
    ['mirrors that select by label', [mirror('web', 'web'), mirror('db', 'db')], set(ordinary)],
    [
      'the 128th variable',
      [writeOf([setOf('shop/prod', ...Array.from({ length: 125 }, (_, n) => plain(`V${n}`, '')))])],
      set(plain('A', '')),
    ],
  ])('the direct path applies %s', (_what, before, command) => {
    const members = new Members();
    members.apply(...before);
    members.entry([command]);
    expect(members.direct.directWrites).toBe(1);
  });

  const grant = { subject: 'bob', role: 'editor', namespace: 'default', names: '', untilMs: 0, targets: [] } as const;
  const revocation = (['give', 'revoke'] as const).map((kind): CommandBody => ({
    kind: 'change-access',
    version: null,
    edits: [{ kind, grant }],
  }));
  const longName = 'n'.repeat(250);
  /** The kind is followed by the numbers of conditions and operations, and the kind and the name of the operation. */
  const kindAt = Buffer.from(set(ordinary)).indexOf('shop/prod') - 5;
  const kept = sealed('B', 'old', { secret: true, facts: { types: 1, unchangedSince: 1 as Revision, isKept: true } });
  const invalidUtf8 = input('B', '', { value: { kind: 'plain', bytes: Uint8Array.of(0xff) } });

  test.each<[string, readonly CommandBody[], Uint8Array]>([
    ['an unchanged value', [], set(plain('B', 'old'))],
    ['a guess that marks a new variable', [keyring], set(sealed('A', 'new', { guess: 'proposed' }))],
    ['a credential for a plain variable', [keyring], set(sealed('B', 'new', { guess: 'credential' }))],
    ['a credential under a public name', [keyring], set(sealed('B', 'new', { guess: 'public' }))],
    ['an unknown environment', [], set(ordinary, {}, 'other')],
    ['a deleted environment', [writeOf([{ kind: 'delete', environment: 'shop/prod' }])], set(ordinary)],
    ['a reason', [], set(ordinary, { reason: encodeUtf8('why') })],
    [
      'a condition',
      [],
      bytesOf(writeOf([setOf('shop/prod', ordinary)], [{ kind: 'environment-absent', environment: 'shop/prod' }])),
    ],
    ['two variables', [], bytesOf(writeOf([setOf('shop/prod', ordinary, plain('C', ''))]))],
    [
      'a replacement',
      [],
      bytesOf(writeOf([{ kind: 'replace', environment: 'shop/prod', createIfAbsent: true, variables: [ordinary] }])),
    ],
    ['another group', [], set(ordinary, { group: 2 })],
    ['a namespace that equals another one in its lowest bytes', [], set(ordinary, { namespace: 'defaul\u0174' })],
    ['an invalid name of a variable', [], set(plain('1', ''))],
    ['a value that is not UTF-8', [], set(invalidUtf8)],
    ['a value of the wrong type', [], set(plain('D', 'text'))],
    ['a secret in plain text', [keyring], set(secretInput('B', 'new'))],
    ['level 0', [], set(ordinary, { level: 0 })],
    ['facts at level 2', [], set(sealed('B', 'new'), { level: 2 })],
    ['a kept value at level 3', [keyring], set(kept, { level: 3 })],
    ['a command of level 4, which can contain any new value', [], set(ordinary, { level: 4 })],
    ['an extra byte', [], Uint8Array.of(...set(ordinary), 0)],
    ['a missing byte', [], set(ordinary).subarray(0, -1)],
    ['a revoked right', revocation, set(ordinary)],
    ['a session of another principal', [], set(ordinary, { ...inSession(1), principal: 'bob' })],
    ['an invalid sequence number', [], set(ordinary, inSession(1, 2))],
    ['a full quota', [limitsOf({ quotaBytes: 1 })], set(ordinary)],
    ['a lowered length of names', [limitsOf({ environmentNameBytesMax: 8 })], set(ordinary)],
    ['a lowered number of segments', [limitsOf({ environmentNameSegmentsMax: 1 })], set(ordinary)],
    ['a lowered length of principals', [limitsOf({ principalBytesMax: 4 })], set(ordinary)],
    ['too many variables', [limitsOf({ variablesMax: 2 })], set(plain('A', ''))],
    ['too large an environment', [limitsOf({ environmentBytesMax: 150 })], set(plain('B', 'x'.repeat(90)))],
    ['too large a command', [writeOf([setOf(longName)]), limitsOf({ environmentBytesMax: 100 })], set(ordinary, {}, longName)],
    ['another kind of command', [], set(ordinary).with(kindAt, 2)],
  ])('the direct path leaves %s to the general path', (_what, before, command) => {
    const members = new Members();
    members.apply(...before);
    members.entry([command]);
    expect(members.direct.directWrites).toBe(0);
  });

  test('the direct path leaves a level above that of the cluster, and an unknown format, to the general path', () => {
    const members = new Members(2);
    members.entry([set(ordinary, { level: 3 })]);
    expect(members.direct.directWrites).toBe(0);
    expect(() => members.direct.entry([set(ordinary, { level: featureLevelMax + 1 })])).toThrow(UnsupportedVersion);
    expect(() => new Members().direct.entry([set(ordinary).with(0, 2)])).toThrow(UnsupportedVersion);
  });

  test.each(Object.keys(propertyRules) as PropertyName[])(
    'the direct path declines a row while it has the property %s',
    (name) => {
      const members = new Members();
      members.setProperties(PropertySection.none.with(name, fill(3, 1)));
      members.entry([set(ordinary, inSession(1))]);
      expect(members.direct.directWrites).toBe(0);
      // The write has removed an origin and causes.
      if (name !== 'origin' && name !== 'causes') members.setProperties(PropertySection.none);
      members.entry([set(plain('B', 'newer'), inSession(2))]);
      expect(members.direct.directWrites).toBe(1);
    },
  );

  test('a retry of a direct write is recognized, and another write with its sequence number is refused', () => {
    const members = new Members();
    members.entry([set(ordinary, inSession(1)), set(plain('B', 'newer'), inSession(2))]);
    members.entry([set(ordinary, inSession(1)), set(plain('B', 'other'), inSession(1))]);
    expect(members.direct.directWrites).toBe(2);
  });

  test.each([
    // The further columns are the size of a value, the use of a session, and the number of writes that fit into 800 rows.
    ['a session and a mirror', 0, true, 200],
    ['a mirror', 0, false, 266],
    ['a large environment', 70_000, false, 160],
  ])(
    'direct writes with %s reach the row limit of an entry at the same command as the general path',
    (_what, bytes, hasSession, count) => {
      const members = new Members();
      members.apply(mirror('web', 'web'), writeOf([setOf('shop/prod', plain('A', 'x'.repeat(bytes)), plain('C', ''))]));
      members.entry(Array.from({ length: 300 }, (_, n) => set(plain('B', `${n}`), hasSession ? inSession(n + 1) : {})));
      expect(members.direct.directWrites).toBe(count);
    },
  );

  test('the direct path ends when the state has exactly the size of the quota', () => {
    const members = new Members();
    members.apply(limitsOf({ quotaBytes: readProgress(members.direct.tables).stateBytes }));
    members.entry([set(ordinary)]);
    expect(members.direct.directWrites).toBe(0);
  });

  test('random sequences of commands give the same results and rows on both paths', () => {
    const environment = fc.constantFrom('shop/prod', 'shop/prod', 'other');
    const name = fc.constantFrom('A', 'B', 'C', 'D', 'E');
    const text = fc.constantFrom('', '1', '2', 'old', 'x'.repeat(130), 'y'.repeat(3000));
    const variable = fc
      .tuple(fc.constantFrom(plain, plain, input, secretInput, sealed), name, text)
      .map(([make, ...parts]) => make(...parts));
    const operation = fc.oneof(
      fc.record({ kind: fc.constant('delete' as const), environment }),
      fc.record({ kind: fc.constant('unset' as const), environment, variables: fc.array(name, { maxLength: 2 }) }),
      fc.record({ kind: fc.constant('describe' as const), environment, description: text.map(encodeUtf8) }),
    );
    const single = fc.record({
      kind: fc.constant('set' as const),
      environment,
      createIfAbsent: fc.boolean(),
      variables: fc.tuple(variable),
    });
    const session = fc.option(fc.tuple(fc.integer({ min: 1, max: 200 }), fc.nat(50)));
    const write = fc
      .tuple<[Operation, [number, number] | null]>(
        fc.oneof({ weight: 8, arbitrary: single }, { weight: 1, arbitrary: operation }),
        session,
      )
      .map(([one, place]) =>
        bytesOf(writeOf([one]), place === null ? {} : inSession(place[0], Math.max(1, place[0] - 150 - place[1]))),
      );
    const other = fc
      .constantFrom(keyring, mirror('web', 'web'), { kind: 'compact', revision: 3 as Revision })
      .map((body) => bytesOf(body));
    const command = fc.oneof({ weight: 30, arbitrary: write }, { weight: 1, arbitrary: other });
    const entries = fc.array(fc.array(command, { maxLength: 12 }), { minLength: 5, maxLength: 20 });
    let directWrites = 0;
    fc.assert(
      fc.property(fc.constantFrom(2, 3, featureLevelMax), entries, (featureLevel, all) => {
        const members = new Members(featureLevel);
        for (const commands of all) members.entry(commands);
        directWrites += members.direct.directWrites;
      }),
    );
    expect(directWrites).toBeGreaterThan(300);
  });
});
