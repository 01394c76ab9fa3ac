import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import type { Configuration } from './configuration.ts';
import { decodeConfiguration, encodeConfiguration, isJoint, membersOf } from './configuration.ts';
import type { MemberId } from './entry.ts';
import type { MembershipChange } from './membership-change.ts';
import { applyChanges, leaveJoint, promotions } from './membership-change.ts';
import { A, B, C, configurationOf, D, E, memberId } from './testing/test-member.ts';

const add = (member: MemberId, as: 'joining' | 'learner' | 'voter' = 'voter'): MembershipChange => ({ kind: 'add', member, as });
const promote = (member: MemberId): MembershipChange => ({ kind: 'promote', member });
const demote = (member: MemberId): MembershipChange => ({ kind: 'demote', member });
const remove = (member: MemberId): MembershipChange => ({ kind: 'remove', member });

const before = configurationOf([A, B, C], { learners: [D], learnersJoining: [D] });

describe('a change of at most one voter takes one step, and a larger change a joint configuration', () => {
  const cases: readonly (readonly [string, readonly MembershipChange[], Configuration])[] = [
    ['an additional voter', [add(E)], configurationOf([A, B, C, E], { learners: [D], learnersJoining: [D] })],
    ['a removed voter', [remove(A)], configurationOf([B, C], { learners: [D], learnersJoining: [D] })],
    ['an additional learner', [add(E, 'learner')], configurationOf([A, B, C], { learners: [D, E], learnersJoining: [D] })],
    ['a joining learner', [add(E, 'joining')], configurationOf([A, B, C], { learners: [D, E], learnersJoining: [D, E] })],
    ['a removed learner', [remove(D)], configurationOf([A, B, C])],
    ['a promoted learner', [promote(D)], configurationOf([A, B, C, D])],
    [
      'a demoted voter, which does not join again',
      [demote(B)],
      configurationOf([A, C], { learners: [B, D], learnersJoining: [D] }),
    ],
    [
      'a replaced voter',
      [remove(A), add(E)],
      configurationOf([B, C, E], { votersOutgoing: [A, B, C], learners: [D], learnersJoining: [D] }),
    ],
    [
      'a learner that replaces a voter, which becomes a learner after the joint configuration',
      [promote(D), demote(A)],
      configurationOf([B, C, D], { votersOutgoing: [A, B, C], learnersNext: [A] }),
    ],
  ];
  test.each(cases)('the configuration after a membership change: %s', (_why, changes, configuration) => {
    expect(applyChanges(before, changes, 9)).toEqual({ configuration });
  });

  test('a joint configuration is followed by its incoming half and all learners', () => {
    const joint = configurationOf([B, C, D], {
      votersOutgoing: [A, B, C],
      learners: [E],
      learnersNext: [A],
      learnersJoining: [E],
    });
    expect(leaveJoint(joint)).toEqual(configurationOf([B, C, D], { learners: [A, E], learnersJoining: [E] }));
  });
});

describe('a promoted learner becomes a voter and can replace another voter', () => {
  test.each([
    ['alone', [D], new Map(), [promote(D)]],
    ['a promotion also removes the replaced voter', [D, E], new Map([[D, B]]), [promote(D), promote(E), remove(B)]],
    ['a replaced member that is no longer a voter is not removed', [D], new Map([[D, E]]), [promote(D)]],
    ['the replacement of another learner has no effect', [D], new Map([[E, B]]), [promote(D)]],
  ])('the promotion of a learner: %s', (_how, ripe, replacements, changes) => {
    expect(promotions(ripe, replacements, configurationOf([A, B, C]))).toEqual(changes);
  });
});

describe('an invalid membership change is refused with a reason', () => {
  const cases = [
    ['no change', [], { code: 'no-change' }],
    ['two changes of one member', [demote(A), remove(A)], { code: 'named-twice', member: A }],
    ['an existing voter is added', [add(A)], { code: 'already-member', member: A }],
    ['an existing learner is added', [add(D, 'learner')], { code: 'already-member', member: D }],
    ['an unknown member is removed', [remove(E)], { code: 'unknown-member', member: E }],
    ['an unknown member is promoted', [promote(E)], { code: 'unknown-member', member: E }],
    ['a voter is promoted', [promote(A)], { code: 'not-a-learner', member: A }],
    ['a learner is demoted', [demote(D)], { code: 'not-a-voter', member: D }],
    ['the last voter is removed', [remove(A), remove(B), demote(C)], { code: 'no-voter-left' }],
    ['the id is out of range', [add(memberId(0))], { code: 'invalid-member', member: 0 }],
    ['the id is not an integer', [add(memberId(1.5))], { code: 'invalid-member', member: 1.5 }],
    ['the configuration has too many members', [add(E), add(memberId(6))], { code: 'too-many-members', count: 6, limit: 5 }],
  ] as const;
  test.each(cases)('a membership change is refused: %s', (_why, changes, refusal) => {
    expect(applyChanges(before, changes, 5)).toEqual({ refusal });
  });

  test('members that leave count towards the limit until they have left', () => {
    const refusal = { code: 'too-many-members', count: 6, limit: 5 };
    expect(applyChanges(before, [remove(A), remove(B), add(E), add(memberId(6))], 5)).toEqual({ refusal });
  });
});

const change = fc.oneof(
  fc.record({
    kind: fc.constant('add' as const),
    member: fc.integer({ min: 1, max: 9 }).map(memberId),
    as: fc.constantFrom('joining' as const, 'learner' as const, 'voter' as const),
  }),
  fc.record({
    kind: fc.constantFrom('promote' as const, 'demote' as const, 'remove' as const),
    member: fc.integer({ min: 1, max: 9 }).map(memberId),
  }),
);

function isQuorum({ voters, votersOutgoing }: Configuration, ids: ReadonlySet<MemberId>): boolean {
  return [voters, votersOutgoing].every((half) => half.length === 0 || half.filter((id) => ids.has(id)).length * 2 > half.length);
}

/** Tries all majorities of both configurations. */
function allMajoritiesMeet(one: Configuration, other: Configuration): boolean {
  const all = [...new Set([...membersOf(one), ...membersOf(other)])];
  for (let bits = 0; bits < 2 ** all.length; bits++) {
    const inside = new Set(all.filter((_id, at) => (bits >> at) & 1));
    const outside = new Set(all.filter((id) => !inside.has(id)));
    if (isQuorum(one, inside) && isQuorum(other, outside)) return false;
  }
  return true;
}

test('the quorums of adjacent configurations always overlap (bug 36)', () => {
  fc.assert(
    fc.property(fc.array(fc.array(change, { maxLength: 4 }), { maxLength: 12 }), (series) => {
      let configuration = configurationOf([A, B, C]);
      for (const changes of series) {
        const changed = applyChanges(configuration, changes, 9);
        if ('refusal' in changed) continue;
        const next = changed.configuration;
        expect(allMajoritiesMeet(configuration, next)).toBe(true);
        const left = isJoint(next) ? leaveJoint(next) : next;
        expect(allMajoritiesMeet(next, left)).toBe(true);
        // Every result can be decoded.
        for (const one of [next, left]) expect(decodeConfiguration(encodeConfiguration(one))).toEqual(one);
        configuration = left;
      }
    }),
    { numRuns: 300 },
  );
});

const bringsVoter = (one: MembershipChange) => one.kind === 'promote' || (one.kind === 'add' && one.as === 'voter');

test('several changes at once have the same result as one after the other', () => {
  fc.assert(
    fc.property(fc.uniqueArray(change, { maxLength: 5, selector: ({ member }) => member }), (changes) => {
      const changed = applyChanges(before, changes, 9);
      if ('refusal' in changed) return;
      // Start with changes that add voters, so that a voter always exists.
      let stepwise: Configuration = before;
      for (const one of [...changes.filter(bringsVoter), ...changes.filter((other) => !bringsVoter(other))]) {
        const step = applyChanges(stepwise, [one], 20);
        if ('refusal' in step) throw new Error(step.refusal.code);
        expect(isJoint(step.configuration)).toBe(false);
        stepwise = step.configuration;
      }
      expect(isJoint(changed.configuration) ? leaveJoint(changed.configuration) : changed.configuration).toEqual(stepwise);
    }),
    { numRuns: 1000 },
  );
});
