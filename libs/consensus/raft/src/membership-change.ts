import type { Configuration } from './configuration.ts';
import { isJoint, isMemberId, membersOf } from './configuration.ts';
import type { MemberId } from './entry.ts';
import { assert } from '@env-cli/support';

export type MembershipChange =
  /**
   * Adds a member. A `joining` learner becomes a voter automatically when it has caught up. A `learner` stays one until it is
   * promoted. A `voter` votes immediately, even without log entries, so the cluster may have to wait for it to reach a quorum.
   */
  | { readonly kind: 'add'; readonly member: MemberId; readonly as: 'joining' | 'learner' | 'voter' }
  /** Makes a learner a voter. */
  | { readonly kind: 'promote'; readonly member: MemberId }
  /** Makes a voter a learner. It is not promoted automatically. */
  | { readonly kind: 'demote'; readonly member: MemberId }
  | { readonly kind: 'remove'; readonly member: MemberId };

/** The reason why a change is invalid for the current configuration. */
export type ConfigurationRefusal =
  | { readonly code: 'no-change' }
  /** The id is not an integer from 1 to 2^32 − 1. */
  | { readonly code: 'invalid-member'; readonly member: number }
  | { readonly code: 'named-twice'; readonly member: MemberId }
  | { readonly code: 'already-member'; readonly member: MemberId }
  | { readonly code: 'unknown-member'; readonly member: MemberId }
  | { readonly code: 'not-a-learner'; readonly member: MemberId }
  | { readonly code: 'not-a-voter'; readonly member: MemberId }
  | { readonly code: 'no-voter-left' }
  | { readonly code: 'too-many-members'; readonly count: number; readonly limit: number };

export type ChangedConfiguration = { readonly configuration: Configuration } | { readonly refusal: ConfigurationRefusal };

interface Lists {
  readonly voters: Set<MemberId>;
  readonly learners: Set<MemberId>;
  readonly joining: Set<MemberId>;
}

/**
 * Applies several changes at once to a configuration that is not joint.
 *
 * If the voters differ by at most one, every old majority overlaps every new majority. The change then takes one step (thesis
 * §4.1). Otherwise the result is a joint configuration, which {@link leaveJoint} completes (thesis §4.3).
 */
export function applyChanges(
  before: Configuration,
  changes: readonly MembershipChange[],
  membersMax: number,
): ChangedConfiguration {
  assert(!isJoint(before), 'a joint configuration does not change');
  if (changes.length === 0) return { refusal: { code: 'no-change' } };
  const lists: Lists = {
    voters: new Set(before.voters),
    learners: new Set(before.learners),
    joining: new Set(before.learnersJoining),
  };
  const named = new Set<MemberId>();
  for (const change of changes) {
    const refusal = named.has(change.member)
      ? ({ code: 'named-twice', member: change.member } as const)
      : applyChange(lists, change);
    if (refusal !== null) return { refusal };
    named.add(change.member);
  }
  if (lists.voters.size === 0) return { refusal: { code: 'no-voter-left' } };
  const configuration = transitionTo(before, lists);
  const count = membersOf(configuration).length;
  if (count > membersMax) return { refusal: { code: 'too-many-members', count, limit: membersMax } };
  return { configuration };
}

/** Promotes learners and removes the voters that they replace in the same change, so that the number of voters does not grow. */
export function promotions(
  readyLearners: readonly MemberId[],
  replacements: ReadonlyMap<MemberId, MemberId>,
  { voters }: Configuration,
): MembershipChange[] {
  const replacedVoters = readyLearners
    .map((id) => replacements.get(id))
    .filter((id) => id !== undefined && voters.includes(id)) as MemberId[];
  return [
    ...readyLearners.map((member) => ({ kind: 'promote', member }) as const),
    ...replacedVoters.map((member) => ({ kind: 'remove', member }) as const),
  ];
}

/** Returns the configuration that follows a joint one. */
export function leaveJoint({ voters, learners, learnersNext, learnersJoining }: Configuration): Configuration {
  return {
    voters,
    votersOutgoing: [],
    learners: ascending([...learners, ...learnersNext]),
    learnersNext: [],
    learnersJoining,
  };
}

function applyChange({ voters, learners, joining }: Lists, change: MembershipChange): ConfigurationRefusal | null {
  const { kind, member } = change;
  const isVoter = voters.has(member);
  const isLearner = learners.has(member);
  if (kind === 'add') {
    if (!isMemberId(member)) return { code: 'invalid-member', member };
    if (isVoter || isLearner) return { code: 'already-member', member };
    (change.as === 'voter' ? voters : learners).add(member);
    if (change.as === 'joining') joining.add(member);
    return null;
  }
  if (!isVoter && !isLearner) return { code: 'unknown-member', member };
  if (kind === 'promote' && isVoter) return { code: 'not-a-learner', member };
  if (kind === 'demote' && isLearner) return { code: 'not-a-voter', member };
  voters.delete(member);
  learners.delete(member);
  joining.delete(member);
  if (kind === 'promote') voters.add(member);
  if (kind === 'demote') learners.add(member);
  return null;
}

/** Returns a joint configuration if the voters differ by more than one. */
function transitionTo(before: Configuration, { voters, learners, joining }: Lists): Configuration {
  const isNew = (id: MemberId): boolean => !before.voters.includes(id);
  const difference = [...voters].filter(isNew).length + before.voters.filter((id) => !voters.has(id)).length;
  const joint = difference > 1;
  // A demoted voter still votes in the outgoing half. It becomes a learner afterwards.
  const demoted = joint ? before.voters.filter((id) => learners.has(id)) : [];
  return {
    voters: ascending(voters),
    votersOutgoing: joint ? before.voters : [],
    learners: ascending([...learners].filter((id) => !demoted.includes(id))),
    learnersNext: demoted,
    learnersJoining: ascending(joining),
  };
}

function ascending(ids: Iterable<MemberId>): MemberId[] {
  return [...ids].toSorted((a, b) => a - b);
}
