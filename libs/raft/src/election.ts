import { isVoter } from './configuration.ts';
import type { MemberId, Term } from './entry.ts';
import { recordLeaderContact } from './following.ts';
import { becomeLeader } from './leading.ts';
import type { MemberState } from './member-state.ts';
import { hasRecentLeaderContact, leaderOf } from './member-state.ts';
import type { PreVoteReply, PreVoteRequest, VoteReply, VoteRequest } from './message.ts';
import { tally } from './quorum.ts';
import { becomeFollower, leaveRole, raiseTerm, restartElectionTimer } from './roles.ts';

/** The election timeout elapsed without a message from the leader. */
export function onElectionTimeout(member: MemberState): void {
  if (canCampaign(member)) return startPreVote(member);
  becomeFollower(member, member.term, null);
}

/** The leader transfers its leadership to this member. If this member must not campaign, the transfer of the leader times out. */
export function onTimeoutNow(member: MemberState, from: MemberId): void {
  recordLeaderContact(member, from);
  if (!canCampaign(member)) return;
  leaveRole(member, null);
  startElection(member, true);
}

/**
 * Only voters campaign. A member does not campaign while it installs a snapshot, or while a committed configuration has not taken
 * effect: the quorums of configurations that are not adjacent may not overlap.
 */
function canCampaign(member: MemberState): boolean {
  const next = member.log.pendingConfigurations[0];
  const isCurrent = next === undefined || next > member.log.commitIndex;
  return isCurrent && isVoter(member.configuration, member.id) && member.installing === null;
}

/** Asks whether an election can succeed. The terms of the other members do not change. */
function startPreVote(member: MemberState): void {
  leaveRole(member, null);
  restartElectionTimer(member);
  const votes = new Map([[member.id, true]]);
  member.role = { kind: 'pre-candidate', votes };
  const term = (member.term + 1) as Term;
  if (tally(member.configuration, votes) === 'won') return startElection(member, false);
  const { lastIndex, lastTerm } = member.log;
  requestVotes(member, { kind: 'pre-vote-request', term, lastIndex, lastTerm });
}

/** Moves to the next term and votes for itself. Both are durable before a message announces them. */
function startElection(member: MemberState, transfer: boolean): void {
  raiseTerm(member, (member.term + 1) as Term);
  member.votedFor = member.id;
  restartElectionTimer(member);
  member.role = { kind: 'candidate', votes: new Map(), sequence: member.log.writes.nextSequence };
  const { lastIndex, lastTerm } = member.log;
  requestVotes(member, { kind: 'vote-request', term: member.term, lastIndex, lastTerm, transfer });
}

function requestVotes(member: MemberState, request: PreVoteRequest | VoteRequest): void {
  const { voters, votersOutgoing } = member.configuration;
  for (const id of new Set([...voters, ...votersOutgoing])) if (id !== member.id) member.out.sendWhenDurable(id, request);
}

/** All writes up to this sequence are durable. The member's vote for itself counts after its write. */
export function onOwnVoteStored(member: MemberState, sequence: number): void {
  if (member.role.kind === 'candidate' && member.role.sequence <= sequence) countVote(member, member.id, true);
}

export function onPreVoteRequest(member: MemberState, from: MemberId, { term, lastIndex, lastTerm }: PreVoteRequest): void {
  const canVote = term > member.term || (term === member.term && canVoteFor(member, from));
  const { log, out } = member;
  const isUpToDate = log.isUpToDate(lastIndex, lastTerm);
  const granted = canVote && !hasRecentLeaderContact(member) && isUpToDate;
  out.sendWhenDurable(from, { kind: 'pre-vote-reply', term: granted ? term : member.term, granted });
  if (granted && member.yieldsPreVote && member.role.kind === 'pre-candidate' && from < member.id)
    becomeFollower(member, member.term, null);
  // This member must not campaign. The other member may lack the reason and would then request this vote forever.
  if (isUpToDate || isVoter(member.configuration, member.id)) return;
  const { commitIndex } = log;
  out.send(from, { kind: 'committed', term: member.term, commit: commitIndex, commitTerm: log.termAt(commitIndex)! });
}

/** Handles a request of the current term. Refuses a request of an earlier term. */
export function onVoteRequest(member: MemberState, from: MemberId, { term, lastIndex, lastTerm }: VoteRequest): void {
  const granted = term === member.term && canVoteFor(member, from) && member.log.isUpToDate(lastIndex, lastTerm);
  if (granted) {
    member.votedFor = from;
    member.electionElapsed = 0;
  }
  member.out.sendWhenDurable(from, { kind: 'vote-reply', term: member.term, granted });
}

/** Grants one vote per term, to the first candidate, and none if the leader of the term is known (raft.pdf §5.2). */
function canVoteFor(member: MemberState, candidate: MemberId): boolean {
  return member.votedFor === candidate || (member.votedFor === null && leaderOf(member) === null);
}

/** A granted reply has the requested term. A refusal has the term of its sender. */
export function onPreVoteReply(member: MemberState, from: MemberId, { term, granted }: PreVoteReply): void {
  if (member.role.kind !== 'pre-candidate' || (granted && term !== member.term + 1)) return;
  countVote(member, from, granted);
}

export function onVoteReply(member: MemberState, from: MemberId, { granted }: VoteReply): void {
  if (member.role.kind === 'candidate') countVote(member, from, granted);
}

function countVote(member: MemberState, from: MemberId, granted: boolean): void {
  const { role } = member;
  if ((role.kind !== 'pre-candidate' && role.kind !== 'candidate') || role.votes.has(from)) return;
  role.votes.set(from, granted);
  const result = tally(member.configuration, role.votes);
  if (result === 'lost') becomeFollower(member, member.term, null);
  else if (result === 'won' && role.kind === 'pre-candidate') startElection(member, false);
  else if (result === 'won') becomeLeader(member);
}
