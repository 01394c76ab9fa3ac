import { unreachable } from '@env-cli/support';

import { isMember } from './configuration.ts';
import { onPreVoteReply, onPreVoteRequest, onTimeoutNow, onVoteReply, onVoteRequest } from './election.ts';
import type { MemberId } from './entry.ts';
import { onAppend, onCommit, onCommitted, onHeartbeat, onSnapshot } from './following.ts';
import type { MemberState } from './member-state.ts';
import { hasRecentLeaderContact } from './member-state.ts';
import type { PeerMessage } from './message.ts';
import { onReadReply, onReadRequest } from './reading.ts';
import { onAppendAccepted, onAppendRejected, onHeartbeatReply } from './replication.ts';
import { becomeFollower } from './roles.ts';

/** Handles a message of a peer: first by its term, then by its kind (raft.pdf §5.1). */
export function onReceived(member: MemberState, from: MemberId, message: PeerMessage): void {
  if (message.kind === 'committed') return onCommitted(member, from, message);
  if (isReply(message) && !isMember(member.configuration, from)) return;
  if (message.term < member.term) return rejectEarlierTerm(member, from, message);
  if (message.term > member.term && !followLaterTerm(member, from, message)) return;
  const { role } = member;
  switch (message.kind) {
    case 'pre-vote-request':
      return onPreVoteRequest(member, from, message);
    case 'pre-vote-reply':
      return onPreVoteReply(member, from, message);
    case 'vote-request':
      return onVoteRequest(member, from, message);
    case 'vote-reply':
      return onVoteReply(member, from, message);
    case 'append':
      return onAppend(member, from, message);
    case 'commit':
      return onCommit(member, from, message);
    case 'heartbeat':
      return onHeartbeat(member, from, message);
    case 'snapshot':
      return onSnapshot(member, from, message);
    case 'append-accepted':
      return role.kind === 'leader' ? onAppendAccepted(member, role, from, message) : undefined;
    case 'append-rejected':
      return role.kind === 'leader' ? onAppendRejected(member, role, from, message) : undefined;
    case 'heartbeat-reply':
      return role.kind === 'leader' ? onHeartbeatReply(member, role, from, message) : undefined;
    case 'read-request':
      return onReadRequest(member, from, message);
    case 'read-reply':
      return onReadReply(member, message);
    case 'timeout-now':
      return onTimeoutNow(member, from);
    case 'stale-term':
      // The term was already adopted above.
      return undefined;
    default:
      return unreachable(message);
  }
}

/** Adopts the later term of a message. Returns false if the message must be ignored. */
function followLaterTerm(member: MemberState, from: MemberId, message: PeerMessage): boolean {
  // The term of a pre-vote request and of its grant is a future one. A refusal has the term of its sender.
  if (message.kind === 'pre-vote-request' || (message.kind === 'pre-vote-reply' && message.granted)) return true;
  if (message.kind === 'vote-request' && !message.transfer && hasRecentLeaderContact(member)) return false;
  becomeFollower(member, message.term, isFromLeader(message) ? from : null);
  return true;
}

/** Notifies the sender of a request in an earlier term. Ignores replies of an earlier term. */
function rejectEarlierTerm(member: MemberState, from: MemberId, message: PeerMessage): void {
  if (message.kind === 'snapshot') member.out.push({ kind: 'discard-snapshot', from, index: message.index });
  // Without this reply, two members of different terms could refuse each other forever (etcd#8498).
  if (message.kind === 'pre-vote-request') onPreVoteRequest(member, from, message);
  else if (message.kind === 'vote-request') onVoteRequest(member, from, message);
  // Without this reply, a leader of an earlier term never learns why this member does not follow it (`Step` in etcd/raft).
  else if (isFromLeader(message)) member.out.sendWhenDurable(from, { kind: 'stale-term', term: member.term });
}

/** Whether only the leader of a term sends this kind. */
function isFromLeader({ kind }: PeerMessage): boolean {
  return kind === 'append' || kind === 'commit' || kind === 'heartbeat' || kind === 'snapshot' || kind === 'timeout-now';
}

/**
 * Whether this kind is a reply to a leader or a candidate.
 *
 * Only members receive their requests. A reply from another sender is a late reply of a removed member, and its term must not end
 * the current leadership (`ErrStepPeerNotFound` in etcd/raft). Requests are accepted from unknown senders, because this member
 * may not know the current configuration.
 */
function isReply({ kind }: PeerMessage): boolean {
  switch (kind) {
    case 'pre-vote-reply':
    case 'vote-reply':
    case 'append-accepted':
    case 'append-rejected':
    case 'heartbeat-reply':
    case 'stale-term':
      return true;
    case 'pre-vote-request':
    case 'vote-request':
    case 'append':
    case 'commit':
    case 'heartbeat':
    case 'read-request':
    case 'read-reply':
    case 'snapshot':
    case 'timeout-now':
    case 'committed':
      return false;
    default:
      return unreachable(kind);
  }
}
