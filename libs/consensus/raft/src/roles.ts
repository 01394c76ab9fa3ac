import { assert } from '@env-cli/support';

import type { MemberId, Term } from './entry.ts';
import type { LeaderState, MemberState } from './member-state.ts';
import { leaderOf } from './member-state.ts';

/** Moves to a later term without a vote. A vote is never reset within its term (canonical/raft#196). */
export function raiseTerm(member: MemberState, term: Term): void {
  assert(term > member.term, 'terms only increase');
  member.term = term;
  member.votedFor = null;
  member.succession = null;
}

/** Draws a new election timeout from [electionTicks, 2 × electionTicks) (raft.pdf §5.2). */
export function restartElectionTimer(member: MemberState): void {
  member.electionElapsed = 0;
  member.electionTimeout = member.limits.electionTicks + member.random(member.limits.electionTicks);
}

/** Becomes a follower in the current or a later term. `leader` is null if it is unknown. */
export function becomeFollower(member: MemberState, term: Term, leader: MemberId | null): void {
  // A later term alone does not restart the timer. Otherwise a candidate that cannot win could delay one that can.
  if (member.role.kind !== 'follower' || leader !== null) restartElectionTimer(member);
  if (term > member.term) raiseTerm(member, term);
  if (leader !== null) member.succession = null;
  leaveRole(member, leader);
  member.role = { kind: 'follower', leader };
}

/** Ends the current role. `leader` is the next leader, if it is known. */
export function leaveRole(member: MemberState, leader: MemberId | null): void {
  if (member.role.kind === 'leader') endLeadership(member, member.role);
  else if (leaderOf(member) !== leader) {
    for (const id of member.readRequests.abandon()) {
      member.out.push({ kind: 'read-refused', id, refusal: { code: 'leader-lost' } });
    }
  }
}

function endLeadership(member: MemberState, leaderState: LeaderState): void {
  // The entries are in this log and possibly in others. The next leader decides (bug 21 in docs/internals/raft.md).
  const lost = leaderState.proposals.idsAfter(member.log.commitIndex);
  if (lost.length > 0) member.out.push({ kind: 'proposals-lost', ids: lost });
  if (leaderState.transfer !== null)
    member.out.push({ kind: 'transfer-ended', id: leaderState.transfer.id, outcome: 'leadership-ended' });
  for (const read of leaderState.reads.abandon()) {
    // Followers notice the end of the leadership and ask the next leader.
    if (read.requester === null) member.out.push({ kind: 'read-refused', id: read.id, refusal: { code: 'leader-lost' } });
  }
  member.lastRound = leaderState.reads.begun;
}
