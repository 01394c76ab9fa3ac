import { type Configuration, isJoint, type MemberId, type MembershipChange, membersOf } from '@env-cli/raft';

import type { Random } from './random.ts';

interface Identified {
  readonly id: MemberId;
}

/** Whether the voters are exactly these members and no change is in progress. */
export function isWhole(configuration: Configuration, members: readonly Identified[]): boolean {
  return (
    !isJoint(configuration) &&
    membersOf(configuration).length === members.length &&
    members.every(({ id }) => configuration.voters.includes(id))
  );
}

/** Whether the lost members are a minority of both halves, even if all running members become voters. */
export function isMinority(
  lost: readonly MemberId[],
  running: readonly MemberId[],
  { voters, votersOutgoing }: Configuration,
): boolean {
  const halves = [[...new Set([...voters, ...running])], votersOutgoing];
  return halves.every((half) => 2 * half.filter((id) => lost.includes(id)).length < Math.max(half.length, 1));
}

/** Draws several changes. Each one is valid, but the combination may not be. */
export function drawChanges(
  { voters, learners }: Configuration,
  members: readonly Identified[],
  random: Random,
): MembershipChange[] {
  return members.flatMap(({ id: member }): MembershipChange[] => {
    if (!random.chance(0.4)) return [];
    if (voters.includes(member)) return [{ kind: random.pick(['remove', 'demote'] as const), member }];
    if (learners.includes(member)) return [{ kind: random.pick(['remove', 'promote'] as const), member }];
    return [{ kind: 'add', member, as: random.pick(['joining', 'learner', 'voter'] as const) }];
  });
}

/** More members than a configuration allows (`drawSettings`). */
const tooMany = Array.from({ length: 20 }, (_, at) => (1000 + at) as MemberId);

/** Invalid changes of all kinds. Members must refuse them. */
export function nonsenseIn({ voters, learners }: Configuration): MembershipChange[][] {
  const stranger = 999 as MemberId;
  const voter = voters[0]!;
  const learner = learners[0] ?? stranger;
  return [
    [],
    [{ kind: 'add', member: 0 as MemberId, as: 'joining' }],
    [{ kind: 'add', member: voter, as: 'learner' }],
    [{ kind: 'remove', member: stranger }],
    [{ kind: 'promote', member: voter }],
    [{ kind: 'demote', member: learner }],
    [
      { kind: 'add', member: stranger, as: 'joining' },
      { kind: 'remove', member: stranger },
    ],
    voters.map((member) => ({ kind: 'demote', member })),
    tooMany.map((member) => ({ kind: 'add', member, as: 'learner' })),
  ];
}

/** The next change towards a configuration in which exactly these members are voters. */
export function wholeAgain(configuration: Configuration, members: readonly Identified[]): MembershipChange[] {
  const { voters, learners, learnersJoining } = configuration;
  const gone = membersOf(configuration).filter((id) => !members.some((member) => member.id === id));
  if (gone.length > 0) return gone.map((member) => ({ kind: 'remove', member }));
  return members.flatMap(({ id: member }): MembershipChange[] => {
    if (voters.includes(member) || learnersJoining.includes(member)) return [];
    return learners.includes(member) ? [{ kind: 'promote', member }] : [{ kind: 'add', member, as: 'joining' }];
  });
}
