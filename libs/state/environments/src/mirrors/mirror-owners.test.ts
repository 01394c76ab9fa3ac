import { type AccessEdit, readMirrorOwner } from '@env-cli/access';
import { readProgress } from '@env-cli/keyspace';
import { describe, expect, test } from '@jest/globals';

import type { CommandBody } from '../commands/command.ts';
import { input, mirrorOf, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const create: CommandBody = { kind: 'create-mirror', definition: mirrorOf('m') };
const update = (prefix = ''): CommandBody => ({ kind: 'update-mirror', definition: mirrorOf('m', { prefix }) });
const write = writeOf([setOf('e', input('A', '1'))]);

function memberAt(featureLevel: number): TestMember {
  const member = TestMember.bootstrapped();
  if (featureLevel > 1) member.apply({ kind: 'raise-level', featureLevel });
  return member;
}

function ownerIn({ tables }: TestMember): string | null {
  return readMirrorOwner(tables, { namespace: 'default', mirror: 'm' });
}

function switchOn(member: TestMember): number {
  const grant = { subject: 'root', role: 'admin', namespace: '*', names: '', untilMs: 0, targets: [] } as const;
  const edits: AccessEdit[] = [
    { kind: 'give', grant },
    { kind: 'set-mode', mode: 'on' },
  ];
  member.apply({ kind: 'change-access', version: null, edits }, { level: 3 });
  return readProgress(member.tables).accessVersion;
}

describe('the owner of a mirror is the client that defined it last', () => {
  test('each definition sets the owner, even if it changes nothing else', () => {
    const member = memberAt(3);
    member.apply(create, { principal: 'alice' });
    expect(ownerIn(member)).toBe('alice');
    expect(member.apply(update(), { principal: 'alice' }).kind).toBe('unchanged');
    expect(member.apply(update(), { principal: 'bob' }).kind).toBe('applied');
    expect(ownerIn(member.restarted())).toBe('bob');
  });

  test.each(['unauthenticated', 'member 1'])('a mirror that %s defines belongs to the cluster', (principal) => {
    const member = memberAt(3);
    member.apply(create, { principal });
    expect(ownerIn(member)).toBeNull();
  });

  test('a mirror of an earlier version belongs to the cluster until an update', () => {
    const member = memberAt(2);
    member.apply(create, { principal: 'alice' });
    member.apply(update('a'), { principal: 'alice' });
    expect(ownerIn(member)).toBeNull();
    member.apply({ kind: 'raise-level', featureLevel: 3 });
    member.apply(update('a'), { principal: 'alice' });
    expect(ownerIn(member)).toBe('alice');
  });

  test('a deleted mirror belongs to the cluster, so that it can withdraw its environments', () => {
    const member = memberAt(3);
    member.apply(create, { principal: 'alice' });
    member.apply({ kind: 'delete-mirror', mirror: 'm', abandon: false });
    expect(ownerIn(member)).toBeNull();
  });
});

describe('the rights that requests need can depend on mirrors', () => {
  test('requests in progress are checked again after the definition of a mirror', () => {
    const member = memberAt(3);
    const checked = { authorisationRevision: switchOn(member) };
    expect(member.apply(write, checked).kind).toBe('applied');
    member.apply(create, checked);
    expect(member.apply(write, checked)).toEqual({ kind: 'refused', refusal: { code: 'rights-changed' } });
  });

  test('the end of a mirror does not disturb writers', () => {
    const member = memberAt(3);
    const before = { authorisationRevision: switchOn(member) };
    member.apply(create, before);
    const checked = { authorisationRevision: before.authorisationRevision + 1 };
    member.apply({ kind: 'delete-mirror', mirror: 'm', abandon: false }, checked);
    expect(readProgress(member.tables)).toMatchObject({ accessVersion: checked.authorisationRevision + 1 });
    expect(member.apply(write, checked).kind).toBe('applied');
  });

  test('requests are checked again while access control is off too, because tokens have only granted rights', () => {
    const member = memberAt(3);
    const made = { level: 3, authorisationRevision: switchOn(member) };
    const switchOff: CommandBody = { kind: 'change-access', version: null, edits: [{ kind: 'set-mode', mode: 'off' }] };
    expect(member.apply(switchOff, made).kind).toBe('applied');
    const checked = { authorisationRevision: readProgress(member.tables).accessVersion };
    member.apply(create, checked);
    expect(member.apply(write, checked)).toEqual({ kind: 'refused', refusal: { code: 'rights-changed' } });
  });

  test('mirrors do not change the rules of a cluster that has none', () => {
    const member = memberAt(3);
    member.apply(create);
    expect(readProgress(member.tables)).toMatchObject({ accessVersion: 0, accessFloor: 0 });
  });
});
