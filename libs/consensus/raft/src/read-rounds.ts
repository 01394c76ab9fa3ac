import type { Index, MemberId } from './entry.ts';

/** A request for a read index, from this member (`requester` is null) or from a follower. */
export interface ReadIndexRequest {
  readonly requester: MemberId | null;
  readonly id: number;
}

/** A request with the commit index at its arrival. It is granted when a quorum has acknowledged `round`. */
interface WaitingRead extends ReadIndexRequest {
  readonly index: Index;
  readonly round: number;
}

/**
 * The pending reads of a leader (raft.pdf §8; read.go in etcd/raft). A read is granted when a quorum has acknowledged a heartbeat
 * round that began after the read arrived. This proves that no other leader existed in between, so the commit index at the
 * arrival of the read was current.
 *
 * Each round has a new and higher number. A reply to an earlier round therefore never grants a later read (etcd#20418). A later
 * round grants all earlier reads.
 */
export class ReadRounds {
  /** Ascending by round. */
  #waiting: WaitingRead[] = [];
  /**
   * Reads that arrived before the leader had committed an entry of its term. The leader does not know the commit index until then
   * (etcd#7331).
   */
  #postponed: ReadIndexRequest[] = [];
  #begun: number;
  #confirmed: number;

  /** `begun` is the last round of this process. */
  constructor(begun: number) {
    this.#begun = begun;
    this.#confirmed = begun;
  }

  get waiting(): number {
    return this.#waiting.length + this.#postponed.length;
  }

  get begun(): number {
    return this.#begun;
  }

  /** Whether reads wait for a round that has not begun. */
  get needsRound(): boolean {
    return this.#confirmed === this.#begun && this.#waiting.length > 0;
  }

  /** Holds a request until {@link addPostponed}. */
  postpone(request: ReadIndexRequest): void {
    this.#postponed.push(request);
  }

  /** Adds a request to the next round. */
  add(request: ReadIndexRequest, commitIndex: Index): void {
    this.#waiting.push({ ...request, index: commitIndex, round: this.#begun + 1 });
  }

  /** The leader has committed an entry of its term. Adds the postponed requests to the next round. */
  addPostponed(commitIndex: Index): void {
    for (const request of this.#postponed) this.add(request, commitIndex);
    this.#postponed = [];
  }

  /** Begins the next round and returns its number. The caller sends the heartbeats. */
  begin(): number {
    return ++this.#begun;
  }

  /** A quorum has acknowledged this round. Returns the granted reads. */
  confirm(round: number): readonly WaitingRead[] {
    if (round <= this.#confirmed) return [];
    this.#confirmed = round;
    const open = this.#waiting.findIndex((read) => read.round > round);
    return this.#waiting.splice(0, open < 0 ? this.#waiting.length : open);
  }

  /** Returns all pending reads at the end of leadership. */
  abandon(): readonly ReadIndexRequest[] {
    return [...this.#waiting, ...this.#postponed];
  }
}
