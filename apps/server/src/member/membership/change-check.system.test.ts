import { describe, expect, test } from '@jest/globals';
import type { FollowerStatus, Index, MemberId, MembershipChange } from '@env-cli/raft';

import { type LeaderStatus, promotionLagEntriesMax, unsafeChange } from './change-check.ts';

const commitIndex = 5_000 as Index;

/** The status of member 1 as the leader of these voters. `missingEntries`: the number of entries that each member lacks. */
function leading(voters: readonly number[], missingEntries: Readonly<Record<number, number>> = {}): LeaderStatus {
  const followers = Object.entries(missingEntries).map(
    ([id, entries]) => ({ id: Number(id), matchIndex: commitIndex - entries }) as Partial<FollowerStatus> as FollowerStatus,
  );
  const configuration = { voters: voters as MemberId[], votersOutgoing: [], learners: [], learnersNext: [], learnersJoining: [] };
  return { configuration, commitIndex, followers };
}

const promote = (member: number): MembershipChange => ({ kind: 'promote', member: member as MemberId });
const remove = (member: number): MembershipChange => ({ kind: 'remove', member: member as MemberId });
const add = (member: number, as: 'joining' | 'learner' | 'voter'): MembershipChange => ({
  kind: 'add',
  member: member as MemberId,
  as,
});

describe('a change is unsafe if the connected voters are no majority afterwards', () => {
  test.each([
    ['a disconnected member becomes the second voter', [1], [1], [promote(2)], { answering: 1, needed: 2 }],
    [
      'one of three voters is disconnected, and a disconnected fourth is added',
      [1, 2, 3],
      [1, 2],
      [promote(4)],
      { answering: 2, needed: 3 },
    ],
    [
      'one of three voters and a replacement are disconnected',
      [1, 2, 3],
      [1, 3],
      [promote(4), remove(3)],
      { answering: 1, needed: 2 },
    ],
    [
      'one of three voters is disconnected, and another one is removed',
      [2, 3, 4],
      [2, 3],
      [remove(2)],
      { answering: 1, needed: 2 },
    ],
    ['a disconnected member is added as a voter', [1, 2, 3], [1, 2], [add(4, 'voter')], { answering: 2, needed: 3 }],
  ] as const)('unsafe: %s', (_why, voters, connected, changes, counts) => {
    const members = changes.map(({ member }) => member);
    expect(unsafeChange(leading(voters, { 2: 0, 4: 0 }), new Set(connected), changes)).toEqual({
      code: 'quorum-needed',
      members,
      ...counts,
    });
  });
});

test.each([
  ['a connected learner is promoted', [1, 2, 3], [1, 2, 4], [promote(4)]],
  ['a disconnected voter is removed', [1, 2, 3], [1, 2], [remove(3)]],
  ['a connected learner replaces a disconnected voter', [1, 2, 3], [1, 2, 4], [promote(4), remove(3)]],
  ['an unknown member is promoted, which Raft refuses', [1], [1], [promote(9)]],
  ['learners are added, connected or not', [1], [1], [add(2, 'learner'), add(3, 'joining')]],
] as const)('a change is safe if the connected voters are a majority afterwards: %s', (_why, voters, connected, changes) => {
  expect(unsafeChange(leading(voters, { 4: 0 }), new Set(connected), changes)).toBeNull();
});

test('a connected learner is not promoted while it lacks many log entries', () => {
  const connected = new Set([1, 2]);
  const lackingEntries = promotionLagEntriesMax + 1;
  const refusal = { code: 'member-behind', member: 2, lackingEntries };
  expect(unsafeChange(leading([1], { 2: lackingEntries }), connected, [promote(2)])).toEqual(refusal);
  expect(unsafeChange(leading([1], { 2: promotionLagEntriesMax }), connected, [promote(2)])).toBeNull();
});
