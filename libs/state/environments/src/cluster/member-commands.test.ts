import { describe, expect, test } from '@jest/globals';
import { readRoster } from '@env-cli/keyspace';

import { memberIdStepMax, membersMax } from '../limits/cluster-limits.ts';
import { TestMember } from '../testing/test-member.ts';

const disk = (byte: number): Uint8Array => new Uint8Array(16).fill(byte);
const memberOf = (memberId: number, address = `m${memberId}:7381`) => ({ memberId, diskId: disk(100 + memberId), address });
const add = (memberId: number, parts = {}) => ({ kind: 'add-member' as const, member: { ...memberOf(memberId), ...parts } });
const replace = (memberId: number, replaces: number, parts = {}) => ({
  kind: 'replace-member' as const,
  member: { ...memberOf(memberId), ...parts },
  replaces,
});
const numbersOf = ({ tables }: TestMember): number[] => readRoster(tables).members.map(({ memberId }) => memberId);

describe('membership commands', () => {
  test('a member is added with its disk and address, and a retry changes nothing', () => {
    const member = TestMember.bootstrapped();
    expect(member.apply(add(2)).kind).toBe('applied');
    expect(readRoster(member.tables)).toMatchObject({ members: [{ memberId: 1 }, memberOf(2)], memberIdLast: 2 });
    expect(member.apply(add(2)).kind).toBe('unchanged');
  });

  test('a member id is never used again, even after its member was removed', () => {
    const member = TestMember.bootstrapped();
    member.apply(add(5));
    expect(member.apply({ kind: 'remove-member', memberId: 5 }).kind).toBe('applied');
    expect(member.apply({ kind: 'remove-member', memberId: 5 }).kind).toBe('unchanged');
    for (const used of [add(5), add(3), add(1, { diskId: disk(9) })]) {
      expect(member.apply(used)).toMatchObject({ refusal: { code: 'member-number-used', next: 6 } });
    }
    expect(numbersOf(member)).toEqual([1]);
    expect(member.apply(add(6)).kind).toBe('applied');
  });

  test('each member needs its own disk, and its id may not skip too many others', () => {
    const member = TestMember.bootstrapped();
    expect(member.apply(add(2)).kind).toBe('applied');
    expect(member.apply(add(3, { diskId: disk(102) }))).toMatchObject({ refusal: { code: 'invalid', field: 'disk_id' } });
    expect(member.apply(add(2 + memberIdStepMax + 1))).toMatchObject({ refusal: { code: 'invalid', field: 'member_id' } });
    expect(member.apply({ kind: 'add-member', member: { ...memberOf(7), memberId: 2 + memberIdStepMax } }).kind).toBe('applied');
  });

  test('each member needs its own address, and the number of members is limited', () => {
    const member = TestMember.bootstrapped();
    expect(member.apply(add(2, { address: 'a:7381' }))).toMatchObject({
      refusal: { code: 'member-address-used', address: 'a:7381', memberId: 1 },
    });
    for (let memberId = 2; memberId <= membersMax; memberId++) expect(member.apply(add(memberId)).kind).toBe('applied');
    expect(member.apply(add(membersMax + 1))).toMatchObject({ refusal: { code: 'too-many-members', max: membersMax } });
  });

  test('a new member can replace one voter and use its address, and the pair is deleted with either of them', () => {
    const member = TestMember.bootstrapped();
    const pairs = () => [...readRoster(member.tables).replacements];
    member.apply({ kind: 'raise-level', featureLevel: 2 });
    for (const memberId of [2, 3]) member.apply(add(memberId));
    expect(member.apply(replace(4, 2, { address: 'm2:7381' })).kind).toBe('applied');
    expect(member.apply(replace(4, 2, { address: 'm2:7381' })).kind).toBe('unchanged');
    expect(member.apply(replace(4, 3, { address: 'm2:7381' }))).toMatchObject({ refusal: { code: 'member-number-used' } });
    for (const [replaced, problem] of [
      [9, 'not in the cluster'],
      [2, 'member 4 already replaces'],
      [4, 'does not vote yet'],
    ] as const) {
      const refusal = { code: 'invalid', field: 'replaces', problem: expect.stringContaining(problem) };
      expect(member.apply(replace(5, replaced))).toMatchObject({ refusal });
    }
    expect(member.apply(replace(5, 3, { address: 'm2:7381' }))).toMatchObject({ refusal: { code: 'member-address-used' } });
    expect(member.apply(replace(5, 3)).kind).toBe('applied');
    expect(pairs()).toEqual([
      [4, 2],
      [5, 3],
    ]);
    expect(member.apply(add(5)).kind).toBe('unchanged');
    member.apply({ kind: 'remove-member', memberId: 2 });
    expect(pairs()).toEqual([[5, 3]]);
    // A retry after a lost response.
    expect(member.apply(replace(4, 2, { address: 'm2:7381' })).kind).toBe('unchanged');
    member.apply({ kind: 'remove-member', memberId: 5 });
    expect(pairs()).toEqual([]);
    expect(numbersOf(member)).toEqual([1, 3, 4]);
  });

  test.each([
    [add(0), 'member_id'],
    [add(2, { address: '' }), 'address'],
    [add(2, { address: 'no port' }), 'address'],
    [add(2, { address: `${'h'.repeat(300)}:1` }), 'address'],
    [{ ...add(2), kind: 'replace-member' as const, replaces: 0 }, 'replaces'],
    [{ kind: 'remove-member' as const, memberId: 0 }, 'member_id'],
  ])('an invalid membership command changes nothing: %j', (body, field) => {
    const member = TestMember.bootstrapped();
    member.apply({ kind: 'raise-level', featureLevel: 2 });
    expect(member.apply(body)).toMatchObject({ kind: 'refused', refusal: { code: 'invalid', field } });
    expect(numbersOf(member)).toEqual([1]);
  });
});
