import { assert } from '@env-cli/support';

import type { Message } from './interface.ts';
import type { Entry, Index, MemberId } from './entry.ts';
import type { MemberState } from './member-state.ts';
import { leaderOf } from './member-state.ts';
import type { Append, Commit, Committed, Heartbeat, SnapshotHeader } from './message.ts';
import { becomeFollower } from './roles.ts';

/** Records a message from the leader of the current term. */
export function recordLeaderContact(member: MemberState, leader: MemberId): void {
  const known = leaderOf(member);
  assert(known === null || known === leader, 'a term has at most one leader');
  if (known === null) becomeFollower(member, member.term, leader);
  else member.electionElapsed = 0;
}

/**
 * Appends entries if the log contains the previous entry. Otherwise replies with an index at which the logs may match (raft.pdf
 * §5.3).
 */
export function onAppend(member: MemberState, from: MemberId, message: Append): void {
  recordLeaderContact(member, from);
  // The log will be replaced. The leader is notified afterwards.
  if (member.installing !== null) return;
  const { log, out, term } = member;
  const { previousIndex, previousTerm, entries, commit } = message;
  if (previousIndex < log.commitIndex) {
    // The message is late, or the leader does not know the progress of this member. Committed entries match the log of every
    // leader.
    return out.sendWhenDurable(from, { kind: 'append-accepted', term, matchIndex: log.commitIndex });
  }
  if (!log.has(previousIndex, previousTerm)) {
    const hint = log.lastAtMost(previousIndex, previousTerm);
    const hints = { hintIndex: hint.index, hintTerm: hint.term };
    return out.sendWhenDurable(from, { kind: 'append-rejected', term, rejectedIndex: previousIndex, ...hints });
  }
  const missing = findMissingEntries(member, previousIndex, entries);
  if (missing.length > 0) {
    log.append(missing);
    out.store(missing);
  }
  const matchIndex = (previousIndex + entries.length) as Index;
  // Do not commit later entries: they may be from an earlier leader.
  log.commitTo(Math.min(commit, matchIndex) as Index);
  out.sendWhenDurable(from, { kind: 'append-accepted', term, matchIndex });
}

/**
 * The entries from the first one that the log lacks or has with another term. If there are none, the log is not truncated, even
 * by a shorter message.
 */
function findMissingEntries(member: MemberState, previousIndex: Index, entries: readonly Entry[]): readonly Entry[] {
  if (previousIndex === member.log.lastIndex) return entries;
  const at = entries.findIndex((entry) => !member.log.has(entry.index, entry.term));
  return at < 0 ? [] : at === 0 ? entries : entries.slice(at);
}

export function onCommit(member: MemberState, from: MemberId, { commit, commitTerm }: Commit): void {
  recordLeaderContact(member, from);
  if (member.installing === null && member.log.has(commit, commitTerm)) member.log.commitTo(commit);
}

/** A member that is not the leader reports its commit index. Replies if the commit index of this member is higher. */
export function onCommitted(member: MemberState, from: MemberId, { commit, commitTerm }: Committed): void {
  const { log, out, term } = member;
  if (log.has(commit, commitTerm)) log.commitTo(commit);
  const { commitIndex } = log;
  if (commitIndex > commit)
    out.send(from, { kind: 'committed', term, commit: commitIndex, commitTerm: log.termAt(commitIndex)! });
}

/** Replies immediately. A heartbeat and its reply do not depend on durable data. */
export function onHeartbeat(member: MemberState, from: MemberId, { round, commit }: Heartbeat): void {
  recordLeaderContact(member, from);
  if (member.installing === null) member.log.commitTo(commit);
  member.out.send(from, { kind: 'heartbeat-reply', term: member.term, round });
}

/** A complete snapshot has arrived. */
export function onSnapshot(member: MemberState, from: MemberId, { index, indexTerm }: SnapshotHeader): void {
  recordLeaderContact(member, from);
  const { log, out, term } = member;
  if (member.installing !== null) return out.push({ kind: 'discard-snapshot', from, index });
  const known = log.has(index, indexTerm);
  if (!known && index > log.commitIndex) {
    // The log ends before the snapshot or differs from it, so none of its later entries can be committed.
    member.installing = { from, index, term: indexTerm };
    // Wait for the write of the term that this message may have introduced.
    return out.pushAfterStore({ kind: 'install-snapshot', from, index, indexTerm });
  }
  // The snapshot is older than the state, or its entries are in the log already.
  if (known) log.commitTo(index);
  out.push({ kind: 'discard-snapshot', from, index });
  out.sendWhenDurable(from, { kind: 'append-accepted', term, matchIndex: log.commitIndex });
}

/** The snapshot is now the state. The log restarts after it. */
export function onSnapshotInstalled(member: MemberState, message: Extract<Message, { kind: 'snapshot-installed' }>): void {
  const { index, term } = message;
  const { installing, log, out } = member;
  assert(installing?.index === index && installing.term === term, 'the installed snapshot is the requested one');
  const sequence = log.reset(index, term);
  member.applyProgress.reset(index);
  member.configuration = message.configuration;
  member.configurationIndex = message.configurationIndex;
  // The index of this configuration in the logs of the other members is unknown.
  member.configurationConfirmed = false;
  member.installing = null;
  out.sendWhenDurable(leaderOf(member) ?? installing.from, { kind: 'append-accepted', term: member.term, matchIndex: index });
  out.reset(index, sequence);
}
