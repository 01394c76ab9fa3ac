import { assert } from '@env-cli/support';

import type { Entry, Index, MemberId, Term } from './entry.ts';
import { sizeOf } from './entry-cache.ts';
import { requestLoad } from './loads.ts';
import type { LeaderState, MemberState } from './member-state.ts';
import type { AppendAccepted, AppendRejected, HeartbeatReply } from './message.ts';
import type { Progress } from './progress.ts';
import { reachedByQuorum } from './quorum.ts';
import { beginRound, confirmRounds } from './rounds.ts';
import { retireIfNotified, sendTimeoutNowIfCaughtUp } from './transfer.ts';

const noEntries: readonly Entry[] = [];

/** Sends missing entries to a follower, within its window. With `sendIfEmpty`, sends at least one append. */
export function sendAppends(member: MemberState, progress: Progress, sendIfEmpty: boolean): void {
  const { log, limits } = member;
  let mustSend = sendIfEmpty;
  while (!progress.paused) {
    const previousTerm = log.termAt((progress.nextIndex - 1) as Index);
    if (previousTerm === null) return startSnapshot(member, progress);
    const pending = progress.nextIndex <= log.lastIndex && !progress.inflights.full;
    if (pending && progress.nextIndex < log.cachedFromIndex) return loadForFollower(member, progress);
    // The window is full or no entries are due. An empty append detects lost appends (etcd#14633).
    if (!pending && !mustSend) return;
    mustSend = false;
    const end = (log.lastIndex + 1) as Index;
    const entries = pending ? log.slice(progress.nextIndex, end, limits.appendBytesMax) : noEntries;
    sendAppend(member, progress, previousTerm, entries);
  }
}

function sendAppend(member: MemberState, progress: Progress, previousTerm: Term, entries: readonly Entry[]): void {
  const { commitIndex } = member.log;
  const previousIndex = (progress.nextIndex - 1) as Index;
  member.out.send(progress.id, { kind: 'append', term: member.term, previousIndex, previousTerm, entries, commit: commitIndex });
  const last = (previousIndex + entries.length) as Index;
  progress.sentCommit = Math.max(progress.sentCommit, Math.min(commitIndex, last)) as Index;
  if (progress.state === 'probe') progress.probeSent = true;
  else if (entries.length > 0) {
    progress.nextIndex = (last + 1) as Index;
    let bytes = 0;
    for (const entry of entries) bytes += sizeOf(entry);
    progress.inflights.add(last, bytes);
  }
}

/** Requests entries that are only on disk, with one request per follower. */
function loadForFollower(member: MemberState, progress: Progress): void {
  if (progress.loadId === null)
    progress.loadId = requestLoad(member, progress.nextIndex, member.log.cachedFromIndex, member.limits.appendBytesMax);
}

/** Sends entries that were read from disk. */
export function onLoadedForFollower(member: MemberState, progress: Progress, entries: readonly Entry[]): void {
  progress.loadId = null;
  const [first] = entries;
  // The log was compacted in the meantime. The reply to the next regular heartbeat triggers a snapshot.
  if (first === undefined) return;
  const { log } = member;
  for (const { index, term } of entries) {
    assert(index <= log.previousIndex || log.has(index, term), 'entries from disk match the log of the leader');
  }
  const previousTerm = log.termAt((progress.nextIndex - 1) as Index);
  // The progress of the follower may have changed during the read.
  const wanted = first.index === progress.nextIndex && !progress.paused && !progress.inflights.full;
  if (wanted && previousTerm !== null) sendAppend(member, progress, previousTerm, entries);
  sendAppends(member, progress, false);
}

/** The follower needs compacted entries. A follower that does not reply receives no snapshot. */
function startSnapshot(member: MemberState, progress: Progress): void {
  if (!progress.active) return;
  progress.becomeSnapshot();
  member.out.push({ kind: 'send-snapshot', to: progress.id, term: member.term, indexMin: member.log.previousIndex });
}

/**
 * The snapshot was installed. Continues with the entries after it. The reply of the follower can arrive before or after this
 * report.
 */
export function onSnapshotSent(member: MemberState, progress: Progress, index: Index): void {
  if (progress.state !== 'snapshot') return;
  progress.becomeProbe(Math.min(index, member.log.lastIndex) + 1);
  progress.probeSent = true;
}

/** The reply to the next regular heartbeat triggers another attempt. */
export function onSnapshotFailed(progress: Progress): void {
  if (progress.state !== 'snapshot') return;
  progress.becomeProbe();
  progress.probeSent = true;
}

export function onUnreachable(progress: Progress): void {
  // The appends in flight are probably lost. The follower would refuse further ones.
  if (progress.state === 'replicate') progress.becomeProbe();
}

export function onAppendAccepted(
  member: MemberState,
  leaderState: LeaderState,
  from: MemberId,
  { matchIndex }: AppendAccepted,
): void {
  const progress = leaderState.followers.get(from);
  // Ignore a follower that accepts entries which were never sent.
  if (progress === undefined || matchIndex > member.log.lastIndex) return;
  progress.active = true;
  const hasAdvanced = progress.accepted(matchIndex);
  if (!hasAdvanced && !(progress.state === 'probe' && progress.matchIndex === matchIndex)) return;
  if (progress.state === 'replicate') progress.inflights.acknowledge(matchIndex);
  // In the state `snapshot`, continue as soon as the follower's log reaches this log. The report of the snapshot may be lost
  // (etcd#10308).
  else if (progress.state === 'probe' || matchIndex >= member.log.previousIndex) progress.becomeReplicate();
  if (hasAdvanced) {
    // The follower makes progress, so the next heartbeat need not resume it.
    progress.resumeOnReply = false;
    advanceCommit(member, leaderState);
    sendTimeoutNowIfCaughtUp(member, leaderState, progress);
  }
  sendAppends(member, progress, false);
}

export function onAppendRejected(member: MemberState, leaderState: LeaderState, from: MemberId, message: AppendRejected): void {
  const progress = leaderState.followers.get(from);
  if (progress === undefined) return;
  progress.active = true;
  const { rejectedIndex, hintIndex, hintTerm } = message;
  // The logs cannot match at an index where this log has only later terms than the hint. Skip a whole term at a time (raft.pdf
  // §5.3).
  const hint = hintTerm > 0 ? member.log.lastAtMost(hintIndex, hintTerm).index : hintIndex;
  if (progress.rejected(rejectedIndex, hint)) sendAppends(member, progress, true);
}

export function onHeartbeatReply(member: MemberState, leaderState: LeaderState, from: MemberId, { round }: HeartbeatReply): void {
  const progress = leaderState.followers.get(from);
  if (progress === undefined || round > leaderState.reads.begun) return;
  progress.active = true;
  if (progress.resumeOnReply) {
    progress.resumeOnReply = false;
    progress.probeSent = false;
    if (progress.matchIndex < member.log.lastIndex || progress.state === 'probe') sendAppends(member, progress, true);
  }
  if (round <= progress.acknowledgedRound) return;
  progress.acknowledgedRound = round;
  confirmRounds(member, leaderState);
  retireIfNotified(member, leaderState);
}

/**
 * Raises the commit index to the highest index that is durable on a quorum. The leader counts itself up to its flushed index.
 * Only an entry of the current term is committed this way, and it commits all earlier entries (raft.pdf §5.4.2, figure 8).
 */
export function advanceCommit(member: MemberState, leaderState: LeaderState): void {
  const { log } = member;
  const reached = reachedByQuorum(member.configuration, (voter) =>
    voter === member.id ? log.flushedIndex : (leaderState.followers.get(voter)?.matchIndex ?? 0),
  ) as Index;
  if (reached > log.commitIndex && log.has(reached, member.term)) {
    log.commitTo(reached);
    leaderState.reads.addPostponed(reached);
    if (leaderState.reads.needsRound) beginRound(member, leaderState);
  }
  leaderState.proposals.settle(Math.min(log.commitIndex, log.flushedIndex) as Index);
}

/** Sends the commit index to the followers that have the entries, unless another message of this step contains it. */
export function announceCommit(member: MemberState, leaderState: LeaderState): void {
  const { log, term } = member;
  const commit = log.commitIndex;
  for (const progress of leaderState.followers.values()) {
    if (progress.state !== 'replicate' || progress.sentCommit >= commit || progress.nextIndex <= commit) continue;
    progress.sentCommit = commit;
    member.out.send(progress.id, { kind: 'commit', term, commit, commitTerm: log.termAt(commit)! });
  }
}
