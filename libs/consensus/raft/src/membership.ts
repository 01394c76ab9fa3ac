import { appendEntry } from './appending.ts';
import { CatchUp } from './catch-up.ts';
import type { Configuration } from './configuration.ts';
import { encodeConfiguration, isJoint } from './configuration.ts';
import type { ChangeRefusal, Message } from './interface.ts';
import type { Entry, MemberId } from './entry.ts';
import { sizeOf } from './entry-cache.ts';
import type { LeaderState, MemberState } from './member-state.ts';
import { leaderOf } from './member-state.ts';
import { applyChanges, leaveJoint, promotions } from './membership-change.ts';

export function onChangeMembership(member: MemberState, { id, changes }: Extract<Message, { kind: 'change-membership' }>): void {
  const { role, out } = member;
  const refuse = (refusal: ChangeRefusal): void => out.push({ kind: 'change-refused', id, refusal });
  if (role.kind !== 'leader') {
    const leader = leaderOf(member);
    return refuse(leader === null ? { code: 'no-leader' } : { code: 'not-leader', leader });
  }
  const obstacle = findChangeObstacle(member, role);
  if (obstacle !== null) return refuse(obstacle);
  const changed = applyChanges(member.configuration, changes, member.limits.membersMax);
  if ('refusal' in changed) return refuse(changed.refusal);
  const entry = appendConfiguration(member, role, changed.configuration);
  role.proposals.add(id, entry.index, sizeOf(entry));
  out.push({ kind: 'proposed', id, index: entry.index, term: entry.term });
}

/**
 * Completes the current change at the end of a leader's step.
 *
 * A joint configuration is left, whichever leader proposed it (thesis §4.3). Any other configuration with new voters is proposed
 * a second time. Of two configurations in a log, the first is committed (`log-view.ts`). After the second is committed, a quorum
 * of the current voters finds them in effect after any crash. No vote of a removed member is needed.
 */
export function completeChange(member: MemberState, leaderState: LeaderState): void {
  const { configuration, configurationConfirmed, log } = member;
  if (configurationConfirmed && !isJoint(configuration)) return;
  if (leaderState.transfer !== null || log.pendingConfigurations.length > 0 || !hasCommittedInTerm(member)) return;
  appendConfiguration(member, leaderState, isJoint(configuration) ? leaveJoint(configuration) : configuration);
}

/** Promotes joining learners that have caught up, and removes the voters that they replace in the same change. */
export function promoteReadyLearners(member: MemberState, leaderState: LeaderState): void {
  const { configuration, log, limits } = member;
  const { catchUps, followers } = leaderState;
  for (const id of catchUps.keys()) if (!configuration.learnersJoining.includes(id)) catchUps.delete(id);
  const readyLearners: MemberId[] = [];
  for (const id of configuration.learnersJoining) {
    const progress = followers.get(id);
    if (progress === undefined) continue;
    let catchUp = catchUps.get(id);
    if (catchUp === undefined) catchUps.set(id, (catchUp = new CatchUp(log.lastIndex, limits)));
    if (catchUp.tick(progress, log.lastIndex)) readyLearners.push(id);
  }
  if (readyLearners.length === 0 || findChangeObstacle(member, leaderState) !== null) return;
  const changes = promotions(readyLearners, member.replacements, configuration);
  const changed = applyChanges(configuration, changes, limits.membersMax);
  if ('configuration' in changed) appendConfiguration(member, leaderState, changed.configuration);
}

/** The reason why no change is possible now, or null. */
function findChangeObstacle(member: MemberState, leaderState: LeaderState): ChangeRefusal | null {
  const { configuration, configurationIndex, log, term } = member;
  if (leaderState.transfer !== null || leaderState.retireIndex !== null)
    return { code: 'transferring', to: leaderState.transfer?.to ?? null };
  const pending = log.pendingConfigurations.at(-1);
  if (pending !== undefined) return { code: 'change-in-flight', index: pending };
  if (isJoint(configuration)) return { code: 'change-in-flight', index: configurationIndex };
  // Otherwise two leaders with different uncommitted changes could have quorums that do not overlap.
  if (!hasCommittedInTerm(member)) return { code: 'term-not-committed', term };
  return null;
}

function hasCommittedInTerm({ log, term }: MemberState): boolean {
  return log.has(log.commitIndex, term);
}

function appendConfiguration(member: MemberState, leaderState: LeaderState, configuration: Configuration): Entry {
  return appendEntry(member, leaderState, 'configuration', encodeConfiguration(configuration));
}
