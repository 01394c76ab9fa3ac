import type { LeaderState, MemberState } from './member-state.ts';
import { reachedByQuorum } from './quorum.ts';
import type { ReadIndexRequest } from './read-rounds.ts';

/** Sends a new round of heartbeats to all followers. Heartbeats do not wait for the disk, so a slow disk causes no election. */
export function beginRound(member: MemberState, leaderState: LeaderState): void {
  const round = leaderState.reads.begin();
  const commitIndex = member.log.commitIndex;
  for (const progress of leaderState.followers.values()) {
    // At most the match index, because a heartbeat does not contain the term of the entry.
    const commit = progress.matchIndex < commitIndex ? progress.matchIndex : commitIndex;
    if (commit > progress.sentCommit) progress.sentCommit = commit;
    if (leaderState.retireIndex !== null && commit >= leaderState.retireIndex)
      progress.notifiedRound = Math.min(progress.notifiedRound, round);
    member.out.send(progress.id, { kind: 'heartbeat', term: member.term, round, commit });
  }
  confirmRounds(member, leaderState);
}

/** Grants the reads whose round a quorum has acknowledged. Begins the next round if reads wait for it. */
export function confirmRounds(member: MemberState, leaderState: LeaderState): void {
  const { reads, followers } = leaderState;
  const confirmed = reachedByQuorum(member.configuration, (voter) =>
    voter === member.id ? reads.begun : (followers.get(voter)?.acknowledgedRound ?? 0),
  );
  for (const { requester, id, index } of reads.confirm(confirmed)) {
    if (requester === null) member.out.push({ kind: 'read-ready', id, index });
    else member.out.send(requester, { kind: 'read-reply', term: member.term, id, index });
  }
  if (reads.needsRound) beginRound(member, leaderState);
}

export function addRead(member: MemberState, leaderState: LeaderState, request: ReadIndexRequest): void {
  const { log } = member;
  // A leader may not know the commit index until it has committed an entry of its term (raft.pdf §8).
  if (!log.has(log.commitIndex, member.term)) return leaderState.reads.postpone(request);
  leaderState.reads.add(request, log.commitIndex);
  if (leaderState.reads.needsRound) beginRound(member, leaderState);
}
