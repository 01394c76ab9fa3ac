import { grantsMax, readAccessRules, type AccessEdit, type GrantInput } from '@env-cli/access';
import { MemoryTables, readProgress, tablesToCopy } from '@env-cli/keyspace';
import { describe, expect, test } from '@jest/globals';

import { input, setOf, writeOf } from '../testing/commands.ts';
import { TestMember } from '../testing/test-member.ts';

const bootstrapped = (): TestMember => {
  const member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel: 3 });
  return member;
};
const grant = (subject: string, change: Partial<GrantInput> = {}): GrantInput => ({
  subject,
  role: 'editor',
  namespace: 'default',
  names: '',
  untilMs: 0,
  targets: [],
  ...change,
});
const give = (subject: string, change?: Partial<GrantInput>): AccessEdit => ({ kind: 'give', grant: grant(subject, change) });
const revoke = (subject: string): AccessEdit => ({ kind: 'revoke', grant: grant(subject) });
const admin = (subject: string, untilMs = 0): AccessEdit => give(subject, { role: 'admin', namespace: '*', untilMs });
const on: AccessEdit = { kind: 'set-mode', mode: 'on' };

const change = (member: TestMember, ...edits: AccessEdit[]) => {
  const version = readProgress(member.tables).accessVersion;
  return member.apply({ kind: 'change-access', version: null, edits }, { level: 3, authorisationRevision: version });
};
const versions = ({ tables }: TestMember) => {
  const { accessVersion, accessFloor } = readProgress(tables);
  return { version: accessVersion, floor: accessFloor };
};
const subjectsOf = ({ tables }: TestMember) =>
  readAccessRules(tables, readProgress(tables).accessVersion).grants.map(({ subject }) => subject);

describe('a command is refused if a right was removed after its request was checked', () => {
  const write = writeOf([setOf('e', input('A', '1'))]);

  test('a new grant does not disturb writers, and a revoked one does', () => {
    const member = bootstrapped();
    change(member, give('alice'), give('bob'));
    const checked = { authorisationRevision: versions(member).version };
    change(member, give('carol'));
    expect(member.apply(write, checked).kind).toBe('applied');
    change(member, revoke('bob'));
    expect(member.apply(write, checked)).toEqual({ kind: 'refused', refusal: { code: 'rights-changed' } });
    expect(member.apply(write, { authorisationRevision: versions(member).version }).kind).toBe('unchanged');
  });

  test('the session keeps nothing of the refused command, so that it can be sent again with the same sequence', () => {
    const member = bootstrapped();
    const session = new Uint8Array(16).fill(1);
    member.apply({ kind: 'open-session', session });
    change(member, give('alice'));
    change(member, revoke('alice'));
    const use = { session: { session, sequence: 1, firstIncomplete: 1 } };
    expect(member.apply(write, use)).toMatchObject({ refusal: { code: 'rights-changed' } });
    expect(member.apply(write, { ...use, authorisationRevision: 2 }).kind).toBe('applied');
  });

  test('commands that members propose for their own work are not refused', () => {
    const member = bootstrapped();
    change(member, admin('root'), on);
    expect(member.apply({ kind: 'mark-hashes' }).kind).toBe('applied');
  });
});

describe('access control stays on only while an administrator with a certificate can change it', () => {
  const cases = [
    ['without any grant', [on]],
    ['with an admin whose grant ends', [admin('alice', 9e12), on]],
    ['with an admin that is a service', [admin('service:prod/app'), on]],
    ['with an editor', [give('alice'), on]],
  ] as const;
  test.each(cases)('it cannot be switched on %s', (_what, edits) => {
    const member = bootstrapped();
    expect(change(member, ...edits)).toEqual({ kind: 'refused', refusal: { code: 'last-admin' } });
    expect([versions(member), subjectsOf(member)]).toEqual([{ version: 0, floor: 0 }, []]);
  });

  test.each([
    [8, 'member 1', [], 'applied'],
    [7, 'member 1', [], 'refused'],
    [8, 'alice', [], 'refused'],
    [8, 'member 1', [give('bob')], 'refused'],
  ])('at level %d, a switch without an administrator by %s after the changes %j is %s', (level, principal, before, kind) => {
    const member = bootstrapped();
    member.apply({ kind: 'raise-level', featureLevel: level });
    if (before.length > 0) change(member, ...before);
    expect(member.apply({ kind: 'change-access', version: null, edits: [on] }, { level: 3, principal }).kind).toBe(kind);
  });

  test('the last administrator cannot be removed, but replaced in one change', () => {
    const member = bootstrapped();
    expect(change(member, admin('alice'), on).kind).toBe('applied');
    const removed: AccessEdit = { kind: 'revoke', grant: grant('alice', { role: 'admin', namespace: '*' }) };
    expect(change(member, removed)).toMatchObject({ refusal: { code: 'last-admin' } });
    expect(change(member, removed, admin('bob')).kind).toBe('applied');
    expect(subjectsOf(member)).toEqual(['bob']);
  });
});

test('a grant ends with the first entry after its end, also on a member that was restarted', () => {
  const member = bootstrapped();
  const endMs = member.stampMs + 1_000;
  change(member, give('alice', { untilMs: endMs }), give('bob', { untilMs: endMs + 1_000 }), give('carol'));
  const restarted = member.restarted();
  for (const each of [member, restarted]) {
    each.entry([], 900);
    expect(subjectsOf(each)).toEqual(['alice', 'bob', 'carol']);
    each.entry([], 200);
    expect([subjectsOf(each), versions(each)]).toEqual([['bob', 'carol'], { version: 2, floor: 2 }]);
    each.entry([], 1_000);
    expect(subjectsOf(each)).toEqual(['carol']);
  }
  expect(readProgress(restarted.tables)).toEqual(readProgress(member.tables));
});

test('a change can require the version of the rules that its author has read', () => {
  const member = bootstrapped();
  change(member, give('alice'));
  const edits = [give('bob')];
  expect(member.apply({ kind: 'change-access', version: 2, edits }, { level: 3 })).toMatchObject({
    refusal: { code: 'access-changed', version: 1, asked: 2 },
  });
  expect(member.apply({ kind: 'change-access', version: 1, edits }, { level: 3 }).kind).toBe('applied');
});

test('a repeated grant changes nothing, and a shorter one counts as a removal', () => {
  const member = bootstrapped();
  const endMs = member.stampMs + 1e6;
  change(member, give('alice', { untilMs: endMs }));
  expect(change(member, give('alice', { untilMs: endMs })).kind).toBe('unchanged');
  change(member, give('alice'));
  expect(versions(member)).toEqual({ version: 2, floor: 0 });
  change(member, give('alice', { untilMs: endMs }));
  expect(versions(member)).toEqual({ version: 3, floor: 3 });
});

describe('an invalid change is refused with its position', () => {
  const cases = [
    ['edits[0].grant.subject', give('ali*')],
    ['edits[0].grant.namespace', give('alice', { namespace: 'A' })],
    ['edits[0].grant.environments', give('alice', { names: 'a//' })],
    ['edits[0].grant.role', give('alice', { role: 'operator' })],
    ['edits[0].grant.targets', give('alice', { targets: ['aws/x'] })],
    ['edits[0].grant.targets', give('alice', { role: 'maintainer', targets: ['b/x', 'a/x'] })],
  ] as const;
  test.each(cases)('%s', (field, edit) => {
    expect(change(bootstrapped(), edit)).toMatchObject({ refusal: { code: 'invalid', field } });
  });
});

test('copies of a state without access rules do not name the table, so that earlier versions can read them', () => {
  const member = bootstrapped();
  expect(tablesToCopy(member.tables)).not.toContain('access');
  change(member, give('alice'));
  expect(tablesToCopy(member.tables)).toContain('access');
  expect(tablesToCopy(new MemoryTables())).not.toContain('access');
});

const limit = (principal: string, blocked: boolean): AccessEdit => ({
  kind: 'limit-identity',
  limit: { principal, blocked, issuedAfterMs: 0 },
});

describe('no change can lock the administrators out', () => {
  test('an administrator cannot be blocked, unless the same change revokes its role', () => {
    const member = bootstrapped();
    change(member, admin('alice'), admin('bob'), on);
    expect(change(member, limit('alice', true))).toEqual({
      kind: 'refused',
      refusal: { code: 'admin-blocked', subject: 'alice' },
    });
    const removed: AccessEdit = { kind: 'revoke', grant: grant('alice', { role: 'admin', namespace: '*' }) };
    expect(change(member, removed, limit('alice', true)).kind).toBe('applied');
    expect(change(member, admin('alice'))).toMatchObject({ refusal: { code: 'admin-blocked' } });
    expect(change(member, limit('alice', false), admin('alice')).kind).toBe('applied');
  });

  test('the last grants are reserved for administrators', () => {
    const member = bootstrapped();
    for (let at = 0; at < grantsMax; at += 100)
      change(member, ...Array.from({ length: 100 }, (_, offset) => give(`u${at + offset}`)));
    expect(change(member, give('one-more'))).toMatchObject({ refusal: { code: 'too-many-grants' } });
    expect(change(member, admin('alice'), on).kind).toBe('applied');
    expect(subjectsOf(member)).toContain('alice');
  });
});
