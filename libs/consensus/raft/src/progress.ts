import type { FollowerStatus } from './interface.ts';
import type { Index, MemberId } from './entry.ts';
import { Inflights } from './inflights.ts';

/** The limits of the appends in flight to one follower. */
export interface WindowLimits {
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
}

/**
 * The leader's view of one follower (tracker/progress.go in etcd/raft).
 *
 * - `probe`: the last matching entry is unknown. The leader sends one append at a time.
 * - `replicate`: the last matching entry is known. The leader pipelines appends within a window.
 * - `snapshot`: the follower needs compacted entries. The leader sends nothing until the snapshot has arrived.
 *
 * `matchIndex` only increases. `nextIndex` is always higher.
 */
export class Progress {
  readonly id: MemberId;
  readonly inflights: Inflights;
  matchIndex = 0 as Index;
  nextIndex: Index;
  state: 'probe' | 'replicate' | 'snapshot' = 'probe';
  /** In the state `probe`: an append is in flight. The next one waits for the reply to it or to the next regular heartbeat. */
  probeSent = false;
  /** Whether the follower has replied since the last quorum check. */
  active = false;
  /** The highest commit index that was sent to the follower. */
  sentCommit = 0 as Index;
  /** The first heartbeat round that contained the commit index which a retiring leader must announce. */
  notifiedRound = Infinity;
  /** The latest heartbeat round that the follower has acknowledged. */
  acknowledgedRound = 0;
  /**
   * Set by each regular heartbeat. The reply then resumes a blocked follower, because appends or their replies may be lost.
   * Heartbeats for reads do not set it, because each of them would cause an empty append while others are in flight.
   */
  resumeOnReply = false;
  /** The id of the `load` that reads entries for this follower, or null. */
  loadId: number | null = null;

  constructor(id: MemberId, nextIndex: Index, limits: WindowLimits) {
    this.id = id;
    this.nextIndex = nextIndex;
    this.inflights = new Inflights(limits.inflightMessagesMax, limits.inflightBytesMax);
  }

  /** Whether nothing is sent until the follower replies or a snapshot has arrived. */
  get paused(): boolean {
    return this.state === 'snapshot' || (this.state === 'probe' && this.probeSent);
  }

  /** Searches for the last matching entry, from `nextIndex` − 1 downwards. */
  becomeProbe(nextIndex = this.matchIndex + 1): void {
    this.state = 'probe';
    this.nextIndex = Math.max(nextIndex, this.matchIndex + 1) as Index;
    this.probeSent = false;
    this.inflights.clear();
  }

  becomeReplicate(): void {
    this.state = 'replicate';
    this.nextIndex = (this.matchIndex + 1) as Index;
    this.inflights.clear();
  }

  becomeSnapshot(): void {
    this.state = 'snapshot';
    this.inflights.clear();
  }

  /** The log of the follower matches up to `index`. Returns whether this is new information. */
  accepted(index: Index): boolean {
    if (index <= this.matchIndex) return false;
    this.matchIndex = index;
    this.nextIndex = Math.max(this.nextIndex, index + 1) as Index;
    this.probeSent = false;
    return true;
  }

  /**
   * The log of the follower differs at `rejectedIndex` and may match at `hintIndex`. Returns false for a late reply: the follower
   * has accepted the index since, or the append was not the last one.
   */
  rejected(rejectedIndex: Index, hintIndex: Index): boolean {
    if (this.state === 'snapshot') return false;
    if (this.state === 'replicate') {
      if (rejectedIndex <= this.matchIndex) return false;
      this.becomeProbe();
      return true;
    }
    if (this.nextIndex - 1 !== rejectedIndex) return false;
    this.nextIndex = Math.max(Math.min(rejectedIndex, hintIndex + 1), this.matchIndex + 1) as Index;
    this.probeSent = false;
    return true;
  }

  status(): FollowerStatus {
    return {
      id: this.id,
      state: this.state,
      matchIndex: this.matchIndex,
      nextIndex: this.nextIndex,
      active: this.active,
      inflightMessages: this.inflights.messages,
      inflightBytes: this.inflights.bytes,
    };
  }
}
