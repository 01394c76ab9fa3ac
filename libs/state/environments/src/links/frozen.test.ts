import type { EnvironmentReader } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';

import type { Operation } from '../commands/operation.ts';
import { readIntegrity } from '../integrity/integrity.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import { getEnvironment } from '../reads/get-environment.ts';
import { input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { isMarkedFrozen } from './link-properties.ts';
import { nextDue } from './link-rows.ts';

const revocation: Operation = { kind: 'link-grants', environment: 'base', give: [], revoke: [], replaces: true };
const family = writeOf([
  setOf('base', input('A', '1')),
  { ...revocation, give: [{ scope: '', variables: [] }] },
  setOf('app', input('OWN', '1')),
  { kind: 'set-parents', environment: 'app', parents: ['base'] },
]);

function memberAt(featureLevel: number, limits: Partial<Limits> = {}): TestMember {
  const member = TestMember.bootstrapped(limits);
  member.apply({ kind: 'raise-level', featureLevel });
  member.apply(family);
  return member;
}

function appOf({ tables }: TestMember, namespace = 'default'): EnvironmentReader {
  const found = getEnvironment(tables, { namespace, name: 'app', revision: null });
  if (found.kind !== 'found') throw new Error('app does not exist');
  return found.environment;
}

function signsOf(member: TestMember, namespace?: string): unknown {
  const { properties, version } = appOf(member, namespace);
  return [isMarkedFrozen(properties), version, readIntegrity(member.tables).alarms.map(({ kind }) => kind)];
}

test.each([
  [4, [false, 1, []], 'refused'],
  [5, [true, 2, ['frozen']], 'applied'],
])('at feature level %i, a freeze gives the mark, version and alarms %j, and an own write is %s', (level, signs, result) => {
  const member = memberAt(level);
  expect(member.apply(writeOf([revocation]))).toMatchObject({ dependents: { changed: 0, frozen: ['app'] } });
  expect(signsOf(member)).toEqual(signs);
  expect(member.apply(writeOf([setOf('app', input('OWN', '2'))])).kind).toBe(result);
});

test('the rise to feature level 5 marks the frozen environments of each namespace', () => {
  const member = memberAt(4);
  const namespaces = ['default', 'default-2'];
  for (const namespace of namespaces) for (const body of [family, writeOf([revocation])]) member.apply(body, { namespace });
  member.apply({ kind: 'raise-level', featureLevel: 5 });
  for (let due = nextDue(member.tables); due !== null; due = nextDue(member.tables))
    expect(member.apply({ kind: 'resolve', list: due.list, after: due.after, checks: [] }).kind).toBe('applied');
  for (const namespace of namespaces) expect(signsOf(member, namespace)).toEqual([true, 2, ['frozen']]);
});

test('a dependent at its size limit cannot prevent a revocation', () => {
  const member = memberAt(5, { environmentBytesMax: 300 });
  const grow = (length: number): string =>
    member.apply(writeOf([{ kind: 'describe', environment: 'app', description: new Uint8Array(length).fill(97) }])).kind;
  for (let length = 1; grow(length) === 'applied';) length++;
  expect(appOf(member).lengthBytes).toBeGreaterThan(300);
  expect(member.apply(writeOf([revocation])).kind).toBe('applied');
  expect(isMarkedFrozen(appOf(member).properties)).toBe(true);
});
