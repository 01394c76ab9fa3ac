import { appendEntry } from './appending.ts';
import type { Message } from './interface.ts';
import type { Index, MemberId } from './entry.ts';
import { sizeOf } from './entry-cache.ts';
import type { LeaderState, MemberState } from './member-state.ts';
import { leaderOf } from './member-state.ts';
import { membersOf } from './configuration.ts';
import { promoteReadyLearners } from './membership.ts';
import { Progress } from './progress.ts';
import { Proposals } from './proposals.ts';
import { tally } from './quorum.ts';
import { ReadRounds } from './read-rounds.ts';
import { becomeFollower, leaveRole } from './roles.ts';
import { beginRound } from './rounds.ts';
import { onTransferTick } from './transfer.ts';

/**
 * Starts leadership with an empty entry. This commits the entries of earlier terms and determines the commit index (raft.pdf §8).
 */
export function becomeLeader(member: MemberState): void {
  leaveRole(member, member.id);
  const leaderState: LeaderState = {
    kind: 'leader',
    followers: new Map(),
    proposals: new Proposals(),
    reads: new ReadRounds(member.lastRound),
    catchUps: new Map(),
    transfer: null,
    retireIndex: null,
  };
  member.role = leaderState;
  member.electionElapsed = 0;
  member.heartbeatElapsed = 0;
  trackFollowers(member, leaderState, false);
  appendEntry(member, leaderState, 'noop', new Uint8Array(0));
}

/**
 * Tracks exactly the other members of the configuration. A new member counts as active until the next quorum check, because it
 * has had no time to reply.
 */
export function trackFollowers(member: MemberState, leaderState: LeaderState, active: boolean): void {
  const { followers } = leaderState;
  const { configurationIndex: commit, log, term } = member;
  const ids = membersOf(member.configuration).filter((id) => id !== member.id);
  for (const id of followers.keys()) {
    if (ids.includes(id)) continue;
    // Notify the removed member: if it has the new configuration in its log, it learns of its removal. No other member notifies
    // it.
    member.out.send(id, { kind: 'commit', term, commit, commitTerm: log.termAt(commit)! });
    followers.delete(id);
  }
  for (const id of ids) {
    if (followers.has(id)) continue;
    const progress = new Progress(id, (log.lastIndex + 1) as Index, member.limits);
    progress.active = active;
    followers.set(id, progress);
  }
}

export function onPropose(member: MemberState, { id, data }: Extract<Message, { kind: 'propose' }>): void {
  const { role, limits, out } = member;
  if (role.kind !== 'leader') {
    const leader = leaderOf(member);
    const refusal = leader === null ? ({ code: 'no-leader' } as const) : ({ code: 'not-leader', leader } as const);
    return out.push({ kind: 'proposal-refused', id, refusal });
  }
  if (role.transfer !== null || role.retireIndex !== null) {
    const refusal = { code: 'transferring', to: role.transfer?.to ?? null } as const;
    return out.push({ kind: 'proposal-refused', id, refusal });
  }
  if (data.length > limits.entryBytesMax) {
    const refusal = { code: 'too-large', sizeBytes: data.length, limitBytes: limits.entryBytesMax } as const;
    return out.push({ kind: 'proposal-refused', id, refusal });
  }
  const bytes = role.proposals.bytes + sizeOf({ data });
  if (role.proposals.bytes > 0 && bytes > limits.uncommittedBytesMax) {
    const refusal = { code: 'too-many-uncommitted-bytes', sizeBytes: bytes, limitBytes: limits.uncommittedBytesMax } as const;
    return out.push({ kind: 'proposal-refused', id, refusal });
  }
  const entry = appendEntry(member, role, 'command', data);
  role.proposals.add(id, entry.index, sizeOf(entry));
  out.push({ kind: 'proposed', id, index: entry.index, term: entry.term });
}

/** Checks the quorum once per election timeout and sends heartbeats once per heartbeat interval. */
export function onLeaderTick(member: MemberState, leaderState: LeaderState): void {
  const { limits } = member;
  if (++member.electionElapsed >= limits.electionTicks) {
    member.electionElapsed = 0;
    // Without a quorum the leader cannot commit entries. It must not keep clients, or followers that reach only this leader
    // (thesis §6.2).
    if (!hasActiveQuorum(member, leaderState)) return becomeFollower(member, member.term, null);
    for (const progress of leaderState.followers.values()) progress.active = false;
  }
  onTransferTick(member, leaderState);
  promoteReadyLearners(member, leaderState);
  if (++member.heartbeatElapsed < limits.heartbeatTicks) return;
  member.heartbeatElapsed = 0;
  for (const progress of leaderState.followers.values()) progress.resumeOnReply = true;
  beginRound(member, leaderState);
}

function hasActiveQuorum(member: MemberState, leaderState: LeaderState): boolean {
  const isActive = new Map<MemberId, boolean>([[member.id, true]]);
  for (const progress of leaderState.followers.values()) isActive.set(progress.id, progress.active);
  return tally(member.configuration, isActive) === 'won';
}
