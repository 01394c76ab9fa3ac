import type { FollowerStatus, Index, MemberId, Role, Term } from '@env-cli/raft';

/** The status of the cluster as one replica sees it. */
export interface ReplicaView {
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId | null;
  readonly commitIndex: Index;
  readonly appliedIndex: Index;
  /** The first index in the log, or the next index if the log is empty. */
  readonly firstLogIndex: Index;
  readonly lastLogIndex: Index;
  /** The voters of both configurations while a joint configuration is in force. */
  readonly voters: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** The learners that become voters when they have caught up. */
  readonly learnersJoining: readonly MemberId[];
  /** See `Status` of the core: true if no election can depend on a removed member. */
  readonly configurationConfirmed: boolean;
  /** Known only to the leader; empty on other members. */
  readonly followers: readonly FollowerStatus[];
}
