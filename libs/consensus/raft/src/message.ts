import type { Entry, Index, Term } from './entry.ts';

/**
 * Messages between members. The stream identifies the sender. Messages can be lost, duplicated, delayed and reordered. `term` is
 * the term of the sender at the time of sending, except in `pre-vote-request`.
 *
 * The two unions below define durability: a durable message waits for the writes that it implies (thesis §3.8), and an immediate
 * message does not.
 */
export type PeerMessage = DurableMessage | ImmediateMessage;

/**
 * Sent after all earlier writes are durable. This includes refusals, because they announce a term that the sender must not
 * forget.
 */
export type DurableMessage =
  PreVoteRequest | PreVoteReply | VoteRequest | VoteReply | AppendAccepted | AppendRejected | StaleTerm;

/** Sent without waiting for the disk. */
export type ImmediateMessage =
  Append | Commit | Heartbeat | HeartbeatReply | ReadRequest | ReadReply | SnapshotHeader | TimeoutNow | Committed;

/**
 * Asks whether the receiver would vote for the sender in `term`. The term of the receiver does not change, so a member that was
 * paused does not disturb the cluster (thesis §9.6).
 */
export interface PreVoteRequest {
  readonly kind: 'pre-vote-request';
  /** The term of the possible election: the term of the sender plus one. */
  readonly term: Term;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
}

export interface PreVoteReply {
  readonly kind: 'pre-vote-reply';
  /** If granted, the requested term. If refused, the term of the receiver. */
  readonly term: Term;
  readonly granted: boolean;
}

export interface VoteRequest {
  readonly kind: 'vote-request';
  readonly term: Term;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  /**
   * The leader asked the sender to campaign (`timeout-now`). Members then vote even if they still hear from that leader (thesis
   * §4.2.3).
   */
  readonly transfer: boolean;
}

export interface VoteReply {
  readonly kind: 'vote-reply';
  readonly term: Term;
  readonly granted: boolean;
}

/** Entries after (`previousIndex`, `previousTerm`). Without entries, the message only checks that this entry exists. */
export interface Append {
  readonly kind: 'append';
  readonly term: Term;
  readonly previousIndex: Index;
  readonly previousTerm: Term;
  /** Ascending from `previousIndex` + 1. Followers that need the same range share one array, so it is encoded once. */
  readonly entries: readonly Entry[];
  /** The commit index of the leader. It can be higher than the last of `entries`. */
  readonly commit: Index;
}

export interface AppendAccepted {
  readonly kind: 'append-accepted';
  readonly term: Term;
  /** The log of the sender is durable and matches the log of the leader up to this index. */
  readonly matchIndex: Index;
}

/**
 * The previous entry is missing or has another term. With the hint, the leader can skip a whole term at a time (raft.pdf §5.3).
 */
export interface AppendRejected {
  readonly kind: 'append-rejected';
  readonly term: Term;
  /** `previousIndex` of the refused append. */
  readonly rejectedIndex: Index;
  /**
   * The highest index at which the logs can match: at most `rejectedIndex`, with a term that is not later than the requested one.
   */
  readonly hintIndex: Index;
  /** The term of the entry at `hintIndex`, or 0 if unknown. */
  readonly hintTerm: Term;
}

/** Notifies a leader of an earlier term that its leadership has ended (`Step` in etcd/raft). */
export interface StaleTerm {
  readonly kind: 'stale-term';
  readonly term: Term;
}

/** The commit index without entries. The message has no reply. A member without the entry ignores it. */
export interface Commit {
  readonly kind: 'commit';
  readonly term: Term;
  readonly commit: Index;
  /** The term of the entry at `commit`. A log with this entry matches up to there (log matching). */
  readonly commitTerm: Term;
}

export interface Heartbeat {
  readonly kind: 'heartbeat';
  readonly term: Term;
  /** The number of the heartbeat round. Numbers increase during one incarnation of the sender. */
  readonly round: number;
  /** The commit index, but not higher than the match index of the receiver. */
  readonly commit: Index;
}

export interface HeartbeatReply {
  readonly kind: 'heartbeat-reply';
  readonly term: Term;
  readonly round: number;
}

/** A follower requests a read index from its leader. */
export interface ReadRequest {
  readonly kind: 'read-request';
  readonly term: Term;
  /** A new number for each request, including retries. At most 2^53 − 1. */
  readonly id: number;
}

export interface ReadReply {
  readonly kind: 'read-reply';
  readonly term: Term;
  readonly id: number;
  readonly index: Index;
}

/**
 * The commit index of a member that is not a voter. It is sent to a pre-candidate with a shorter log. The receiver ignores the
 * terms, and ignores the message if it lacks the entry.
 *
 * Without this message, a removed leader can block elections: the other members may not know that its removal is committed, its
 * log can be the longest, and it does not campaign. In the opposite case, the sender does not know that it is a voter. A receiver
 * with a higher commit index therefore replies with the same message.
 */
export interface Committed {
  readonly kind: 'committed';
  readonly term: Term;
  readonly commit: Index;
  readonly commitTerm: Term;
}

/**
 * Transfers leadership. The log of the receiver is as long as the log of the leader, so it campaigns immediately and without a
 * pre-vote (thesis §3.10).
 */
export interface TimeoutNow {
  readonly kind: 'timeout-now';
  readonly term: Term;
}

/**
 * The header of a snapshot. The replica sends it before the content, on a separate stream. It passes the header to `step` after
 * the complete snapshot has arrived and was verified.
 */
export interface SnapshotHeader {
  readonly kind: 'snapshot';
  /** The `term` of the `send-snapshot` effect. */
  readonly term: Term;
  /** The last entry that the snapshot contains. */
  readonly index: Index;
  readonly indexTerm: Term;
}
