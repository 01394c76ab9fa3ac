import { isVoter } from './configuration.ts';
import type { Message, TransferOutcome, TransferRefusal } from './interface.ts';
import type { MemberId } from './entry.ts';
import type { LeaderState, MemberState } from './member-state.ts';
import { leaderOf } from './member-state.ts';
import type { Progress } from './progress.ts';
import { reachedByQuorum } from './quorum.ts';
import { becomeFollower } from './roles.ts';

/** Starts a leadership transfer, or refuses it (thesis §3.10). */
export function onTransfer(member: MemberState, { id, to }: Extract<Message, { kind: 'transfer' }>): void {
  const { role, out } = member;
  const refuse = (refusal: TransferRefusal): void => out.push({ kind: 'transfer-refused', id, refusal });
  if (role.kind !== 'leader') {
    const leader = leaderOf(member);
    return refuse(leader === null ? { code: 'no-leader' } : { code: 'not-leader', leader });
  }
  if (role.transfer !== null || role.retireIndex !== null) return refuse({ code: 'transferring', to: role.transfer?.to ?? null });
  if (to === member.id) return refuse({ code: 'already-leader' });
  const target = to ?? findMostUpToDateVoter(member, role);
  if (target === null) return refuse({ code: 'no-other-voter' });
  const progress = role.followers.get(target);
  if (progress === undefined) return refuse({ code: 'unknown-member', member: target });
  if (!member.configuration.voters.includes(target)) return refuse({ code: 'not-a-voter', member: target });
  role.transfer = { id, to: target, ticks: 0 };
  sendTimeoutNowIfCaughtUp(member, role, progress);
}

/** Asks the target to campaign if its log is as long as the log of the leader. */
export function sendTimeoutNowIfCaughtUp(member: MemberState, leaderState: LeaderState, progress: Progress): void {
  if (leaderState.transfer?.to === progress.id && progress.matchIndex === member.log.lastIndex)
    member.out.send(progress.id, { kind: 'timeout-now', term: member.term });
}

/** Repeats the request to the target, because it may be lost. Ends the transfer after an election timeout. */
export function onTransferTick(member: MemberState, leaderState: LeaderState): void {
  const { transfer } = leaderState;
  if (transfer === null) return;
  if (++transfer.ticks >= member.limits.electionTicks) return endTransfer(member, leaderState, 'timed-out');
  sendTimeoutNowIfCaughtUp(member, leaderState, leaderState.followers.get(transfer.to)!);
}

/**
 * Another configuration took effect. Ends the transfer if its target is no longer a voter, and prepares to step down if the
 * leader is no longer one.
 */
export function onLeaderConfigurationChange(member: MemberState, leaderState: LeaderState): void {
  const { configuration, id, log } = member;
  if (leaderState.transfer !== null && !configuration.voters.includes(leaderState.transfer.to))
    endTransfer(member, leaderState, 'target-left');
  // The leader stays until the change is confirmed, because it must report the result to the client of the change.
  if (!isVoter(configuration, id) && member.configurationConfirmed) leaderState.retireIndex ??= log.lastIndex;
}

/**
 * A leader that is no longer a voter steps down when a quorum knows the commit index. Otherwise the others could need the vote of
 * the removed member. One of the notified voters campaigns immediately.
 */
export function retireIfNotified(member: MemberState, leaderState: LeaderState): void {
  if (leaderState.retireIndex === null) return;
  const isNotified = (voter: MemberId): boolean => {
    const progress = leaderState.followers.get(voter);
    return progress !== undefined && progress.acknowledgedRound >= progress.notifiedRound;
  };
  if (reachedByQuorum(member.configuration, (voter) => (isNotified(voter) ? 1 : 0)) === 0) return;
  const successor = member.configuration.voters.find(isNotified)!;
  member.out.send(successor, { kind: 'timeout-now', term: member.term });
  becomeFollower(member, member.term, null);
}

function endTransfer(member: MemberState, leaderState: LeaderState, outcome: TransferOutcome): void {
  if (leaderState.transfer === null) return;
  member.out.push({ kind: 'transfer-ended', id: leaderState.transfer.id, outcome });
  leaderState.transfer = null;
}

/** The other voter with the longest log. Voters that reply are preferred. */
function findMostUpToDateVoter(member: MemberState, leaderState: LeaderState): MemberId | null {
  const others = member.configuration.voters.flatMap((id) => leaderState.followers.get(id) ?? []);
  const [best] = others.toSorted((a, b) => Number(b.active) - Number(a.active) || b.matchIndex - a.matchIndex);
  return best?.id ?? null;
}
