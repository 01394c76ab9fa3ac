import assert from 'node:assert/strict';
import { describe, expect, test } from '@jest/globals';
import {
  MemoryTables,
  type PropertyName,
  propertyRules,
  PropertySection,
  readProgress,
  type ReadTables,
  type Revision,
  StateCheck,
  tableNames,
} from '@env-cli/keyspace';
import { ByteReader, ByteWriter } from '@env-cli/support';

import { RestoredState } from '../cluster/restored-state.ts';
import { bodyKinds } from '../commands/body-codec.ts';
import type { CommandBody } from '../commands/command.ts';
import { featureLevelMax } from '../commands/feature-levels.ts';
import { operationKinds } from '../commands/operation-codec.ts';
import type { Operation } from '../commands/operation.ts';
import { defaultLimits } from '../limits/cluster-limits.ts';
import { history } from '../reads/environment-history.ts';
import { batchGet, getEnvironment } from '../reads/get-environment.ts';
import { list } from '../reads/list-environments.ts';
import { bytesOf, input, secretInput, setOf, writeOf } from '../testing/commands.ts';
import { sampleBodies } from '../testing/sample-bodies.ts';
import { TestMember } from '../testing/test-member.ts';

const environment = 'a/b';
const names = Object.keys(propertyRules) as PropertyName[];
const at = (revision: number): Revision => revision as Revision;
const fill = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte);
const sealed = (keyId: number) =>
  ({ kind: 'sealed', keyId, nonce: fill(12, 1), bytes: fill(21, keyId), plainLengthBytes: 5 }) as const;

/** Every property has the same value: a list of one name, followed by a zero byte. It is valid as parents and as link grants. */
function sectionOf(text: string): PropertySection {
  return names.reduce(
    (section, name) => section.with(name, new ByteWriter().varint(1).text(text).u8(0).take()),
    PropertySection.none,
  );
}

function valuesOf(section: PropertySection): (string | null)[] {
  return names.map((name) => (section.get(name) === null ? null : new ByteReader(section.get(name)!, 1).text()));
}

const all = (text: string | null): (string | null)[] => names.map(() => text);

/** The properties after a rollback to revision 2. */
function afterRollback(kept: string | null): (string | null)[] {
  return names.map((name) => (propertyRules[name].onRollback === 'restore' ? 'first' : kept));
}

function propertiesIn(tables: ReadTables, revision: Revision | null = null): (string | null)[] {
  const result = getEnvironment(tables, { namespace: 'default', name: environment, revision });
  assert(result.kind === 'found');
  return valuesOf(result.environment.properties);
}

function grantOf(source: string, scope: string): Operation {
  return { kind: 'link-grants', environment: source, give: [{ scope, variables: [] }], revoke: [], replaces: true };
}

/** Revision 1 creates the environment and its parents. Revisions 2 and 3 set its properties to `first` and to `second`. */
function memberWithProperties(second = 'second'): TestMember {
  const member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel: featureLevelMax });
  const parents = ['first', 'second'].flatMap((name) => [setOf(name), grantOf(name, environment)]);
  member.apply(writeOf([setOf(environment, input('A', '1'), secretInput('S', 'x', { value: sealed(1) })), ...parents]));
  member.setProperties(environment, sectionOf('first'));
  member.setProperties(environment, sectionOf(second));
  return member;
}

function rowsOf(tables: ReadTables) {
  return tableNames.flatMap((table) => tables.range(table, { limit: 1_000 }).map((row) => ({ table, ...row })));
}

/** The tables that differ from their recorded hashes or size. */
function brokenTablesOf(tables: ReadTables): readonly string[] {
  const check = new StateCheck();
  for (const { table, key, value } of rowsOf(tables)) check.add(table, key, value);
  return check.end().broken;
}

test('this version supports the feature level of every property', () => {
  expect(sectionOf('').level).toBeLessThanOrEqual(featureLevelMax);
});

describe('operations on an environment with properties', () => {
  const deletion: Operation = { kind: 'delete', environment };
  const rollback: Operation = { kind: 'restore', environment, revision: at(2) };
  const creation: Operation = { kind: 'create', environment, labels: [], description: fill(0, 0), variables: [] };
  const cases: readonly (readonly [string, readonly (readonly Operation[])[], (string | null)[]])[] = [
    // The columns are the writes, and the properties after them.
    ['a set of one variable keeps the properties', [[setOf(environment, input('A', '2'))]], all('second')],
    ['a set of two variables keeps the properties', [[setOf(environment, input('A', '2'), input('B', '2'))]], all('second')],
    [
      'a replacement keeps the properties',
      [[{ kind: 'replace', environment, createIfAbsent: false, isDefinition: true, variables: [] }]],
      all('second'),
    ],
    ['an unset keeps the properties', [[{ kind: 'unset', environment, variables: ['A'] }]], all('second')],
    [
      'a label keeps the properties',
      [[{ kind: 'label', environment, set: [{ key: 'a', value: '' }], remove: [] }]],
      all('second'),
    ],
    ['a description keeps the properties', [[{ kind: 'describe', environment, description: fill(1, 65) }]], all('second')],
    [
      'new parents keep the other properties',
      [[{ kind: 'set-parents', environment, parents: ['first'] }]],
      all('second').with(names.indexOf('parents'), 'first'),
    ],
    [
      'new link grants keep the other properties',
      [[grantOf(environment, 'other')]],
      all('second').with(names.indexOf('linkGrants'), 'other'),
    ],
    ['a rollback restores each property by its rule', [[rollback]], afterRollback('second')],
    ['a rollback of a deleted environment has only restored properties', [[deletion], [rollback]], afterRollback(null)],
    ['a creation after a deletion has no properties', [[deletion], [creation]], all(null)],
    ['a deletion and a creation in one write remove the properties', [[deletion, creation]], all(null)],
  ];

  test('the cases contain every kind of operation', () => {
    expect(new Set(cases.flatMap(([, writes]) => writes.flat().map(({ kind }) => kind)))).toEqual(new Set(operationKinds));
  });

  test.each(cases)('%s; origin and causes are removed, and the history has the earlier properties', (_what, writes, kept) => {
    // Each of the other operations resolves the environment, which ends a freeze.
    const removed = ['origin', 'causes', ...(writes[0]![0]!.kind === 'link-grants' ? [] : ['frozen'])];
    const expected = kept.map((value, index) => (removed.includes(names[index]!) ? null : value));
    const member = memberWithProperties();
    for (const operations of writes) expect(member.apply(writeOf(operations)).kind).toBe('applied');
    expect(propertiesIn(member.tables)).toEqual(expected);
    expect([1, 2, 3].map((revision) => propertiesIn(member.tables, at(revision)))).toEqual([
      all(null),
      all('first'),
      all('second'),
    ]);
    const page = history(member.tables, { namespace: 'default', name: environment, upTo: null, rowsMax: 9, bytesMax: 9_999 });
    assert(page.kind === 'page');
    expect(valuesOf(page.changes[0]!.propertiesAfter)).toEqual(expected);
    expect(brokenTablesOf(member.tables)).toEqual([]);
  });

  test('a rollback never gives back a link grant or an earlier origin', () => {
    const member = memberWithProperties();
    member.setProperties(environment, PropertySection.none);
    member.apply(writeOf([rollback]));
    const values = propertiesIn(member.tables);
    expect((['origin', 'linkGrants', 'parents'] as const).map((name) => values[names.indexOf(name)])).toEqual([
      null,
      null,
      'first',
    ]);
  });
});

describe('other commands on an environment with properties', () => {
  const others = Object.entries(sampleBodies).filter(([, { kind }]) => kind !== 'write');

  test('there is a sample of every kind of command', () => {
    expect(new Set(Object.values(sampleBodies).map(({ kind }) => kind))).toEqual(new Set(bodyKinds));
  });

  test('no other command changes the properties, in either order of the samples', () => {
    for (const bodies of [others, others.toReversed()]) {
      const member = memberWithProperties();
      for (const [name, body] of bodies) {
        member.apply(body);
        member.settle();
        expect([name, propertiesIn(member.tables), brokenTablesOf(member.tables)]).toEqual([name, all('second'), []]);
      }
    }
  });

  const resealed = { environment, variable: 'S', keyId: 1, nonce: fill(12, 1), hash: fill(16, 2), value: sealed(2) };

  test.each<CommandBody>([
    { kind: 'reseal', values: [resealed] },
    { kind: 'compact', revision: at(3) },
  ])('the command $kind rewrites or deletes rows, and keeps the properties', (body) => {
    const member = memberWithProperties();
    expect(member.apply(body).kind).toBe('applied');
    member.settle();
    expect([propertiesIn(member.tables), brokenTablesOf(member.tables)]).toEqual([all('second'), []]);
  });

  test('a restored state has the present and the earlier properties', () => {
    const state = new RestoredState();
    const restored = new MemoryTables();
    for (const { table, key, value } of rowsOf(memberWithProperties().tables)) {
      const after = state.row(table, key, value);
      if (after !== null) restored.put(table, key, after);
    }
    for (const { key, value } of state.end().meta) restored.put('meta', key, value);
    expect([propertiesIn(restored), propertiesIn(restored, at(2))]).toEqual([all('second'), all('first')]);
    expect(brokenTablesOf(restored)).toEqual([]);
  });
});

describe('properties are part of the size and the hashes', () => {
  const large = 'x'.repeat(10_000);
  const write = writeOf([setOf(environment, input('A', '2'))]);

  test('members with different properties have different hashes', () => {
    const [one, other] = ['second', 'sec0nd'].map((text) => memberWithProperties(text).entry([bytesOf({ kind: 'mark-hashes' })]));
    expect(one!.hashes!.bytes).not.toEqual(other!.hashes!.bytes);
  });

  test('properties count for the quota, in the environment and in its change', () => {
    const [small, big] = ['', large].map((text) => readProgress(memberWithProperties(text).tables).stateBytes);
    expect(big! - small!).toBeGreaterThanOrEqual(2 * names.length * large.length);
  });

  test('properties count for the size limit of an environment', () => {
    const results = ['', large].map((text) => {
      const member = memberWithProperties();
      member.setProperties(environment, sectionOf(text).with('parents', null));
      member.apply({ kind: 'set-limits', limits: { ...defaultLimits, environmentBytesMax: large.length / 2 } });
      return member.apply(write);
    });
    expect(results).toMatchObject([{ kind: 'applied' }, { refusal: { code: 'too-large', limit: 'environmentBytesMax' } }]);
  });

  test('properties count for the size of a page', () => {
    const member = memberWithProperties(large);
    member.apply(writeOf([setOf('c', input('A', '1'))]));
    const page = { namespace: 'default', revision: null, bytesMax: large.length };
    expect(batchGet(member.tables, { ...page, names: [environment, 'c'] })).toMatchObject({ count: 1 });
    const ranges = [{ names: '', isPrefix: true }];
    const listed = list(member.tables, { ...page, ranges, labels: [], after: null, rowsMax: 9, scanMax: 9 });
    expect(listed).toMatchObject({ next: environment });
  });
});
