import { tableNames } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';

import type { CommandBody, WriteBody } from '../commands/command.ts';
import { encodeEntryData } from '../commands/entry-data.ts';
import type { Condition } from '../commands/operation.ts';
import { bytesOf, input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';
import { findRequest, requestsAfter } from './request-rows.ts';

const setA = writeOf([setOf('app', input('A', '1'))]);
const unsetA = writeOf([{ kind: 'unset', environment: 'app', variables: ['A'] }]);
let submissions = 0;

function memberAt(featureLevel: number): TestMember {
  const member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel });
  for (const name of ['app', 'other']) member.apply(writeOf([setOf(name, input('B', '1'))]));
  return member;
}

function scheduleOf({ stampMs }: TestMember, conditions: readonly Condition[] = []): CommandBody {
  const write = { ...(setA as WriteBody), conditions };
  return {
    kind: 'submit-request',
    submission: Uint8Array.of(++submissions),
    groups: [],
    rights: [],
    runMs: stampMs + 60_000,
    write,
  };
}

const rowsOf = ({ tables }: TestMember) => tableNames.map((table) => tables.range(table, { limit: 999 }));

test('a member that has restarted stores the same marks, also if one entry makes and undoes the change', () => {
  const member = memberAt(6);
  for (let count = 0; count < 3; count++) member.apply(scheduleOf(member));
  member.apply({ kind: 'close-request', number: 2 });
  const [other, { version }] = [member.restarted(), findRequest(member.tables, 2)!];
  const data = encodeEntryData({ stampMs: member.stampMs, deltaMs: 0, commands: [bytesOf(setA), bytesOf(unsetA)] });
  for (const each of [member, other]) each.transact([{ kind: 'command', data }]);
  expect(rowsOf(other)).toEqual(rowsOf(member));
  const outdated = { obstacle: { code: 'condition-failed', environment: 'app', variable: 'A' } };
  expect([...requestsAfter(member.tables, 'open')]).toMatchObject([
    { number: 1, outdated, version: version + 1 },
    { number: 3, outdated, version: version + 2 },
  ]);
});

test('feature level 5 stores no mark, and the rise of the level marks the requests that are outdated then', () => {
  const member = memberAt(5);
  member.apply(scheduleOf(member));
  const before = member.tables.range('requests', { limit: 99 });
  member.apply(setA);
  expect(member.apply({ kind: 'run-request', number: 1, denied: ['alice'], checks: [] }).kind).toBe('unchanged');
  expect(member.tables.range('requests', { limit: 99 })).toEqual(before);
  member.apply({ kind: 'raise-level', featureLevel: 6 });
  member.apply(unsetA);
  expect(findRequest(member.tables, 1)!.outdated).toMatchObject({ obstacle: { variable: 'A' } });
});

test.each([
  [5, ['environment-at-revision']],
  [6, ['environment-exists', 'variable-absent', 'variable-at-revision']],
])('at feature level %i, a template has the pins %j', (level, kinds) => {
  const member = memberAt(level);
  const references = [{ at: 0, environment: '', variable: 'B', isUrl: false }];
  const write = writeOf([setOf('app', input('A', '1', { references, secret: false, hash: new Uint8Array(16) }))]);
  expect(member.apply({ ...scheduleOf(member), write } as CommandBody)).toMatchObject({ kind: 'applied' });
  expect(findRequest(member.tables, 1)!.pins.map(({ kind }) => kind)).toEqual(kinds);
});

test('a request whose condition fails at its submission is outdated from the start', () => {
  const member = memberAt(6);
  member.apply(scheduleOf(member, [{ kind: 'environment-exists', environment: 'later' }]));
  member.apply(writeOf([setOf('later', input('B', '1'))]));
  expect(findRequest(member.tables, 1)!.outdated).toMatchObject({ obstacle: { environment: 'later' } });
});
