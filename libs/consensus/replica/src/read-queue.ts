import type { Index } from '@env-cli/raft';

import type { RequestOrigin, ReadRefusedCode } from './ports.ts';

interface WaitingRead {
  readonly id: number;
  readonly deadlineMs: number;
  readonly sinceMs: number;
  /** Whether the read was granted or refused. Other requests can still contain it. */
  isSettled: boolean;
}

interface Round {
  readonly reads: readonly WaitingRead[];
  readonly requestedMs: number;
}

/**
 * Reads that wait for a read index. All reads of one turn share one request to the core.
 *
 * A request that is refused or gets no reply in time is repeated with a new number. A late reply grants only the reads of its own
 * request, because it may be older than the others. A member far from the leader receives only late replies.
 */
export class ReadQueue {
  readonly #origin: RequestOrigin;
  readonly #max: number;
  /** Reads that are not part of a request. */
  #waiting: WaitingRead[] = [];
  readonly #rounds = new Map<number, Round>();
  /** The reads of requests that were repeated without a reply. */
  readonly #overdue = new Map<number, readonly WaitingRead[]>();
  #inRounds = 0;
  #lastRound = 0;

  constructor(origin: RequestOrigin, max: number) {
    this.#origin = origin;
    this.#max = max;
  }

  get size(): number {
    return this.#waiting.length + this.#inRounds;
  }

  add(id: number, deadlineMs: number, nowMs: number): void {
    if (this.size >= this.#max) this.#origin.readRefused(id, 'too-busy');
    else this.#waiting.push({ id, deadlineMs, sinceMs: nowMs, isSettled: false });
  }

  /** Starts a request for all waiting reads and returns its number, or null if no read waits. */
  nextRound(nowMs: number): number | null {
    if (this.#waiting.length === 0) return null;
    const round = ++this.#lastRound;
    this.#rounds.set(round, { reads: this.#waiting, requestedMs: nowMs });
    this.#inRounds += this.#waiting.length;
    this.#waiting = [];
    return round;
  }

  ready(round: number, index: Index): void {
    for (const read of this.#overdue.get(round) ?? this.#end(round)) if (settle(read)) this.#origin.readReady(read.id, index);
  }

  /** Returns the reads of a request to the queue. */
  refused(round: number): void {
    this.#waiting.push(...this.#end(round));
  }

  /** Repeats requests made before `requestedBeforeMs` and refuses reads that waited too long. */
  sweep(nowMs: number, requestedBeforeMs: number, sinceBeforeMs: number): void {
    for (const [round, reads] of this.#overdue) if (reads.every(({ isSettled }) => isSettled)) this.#overdue.delete(round);
    for (const [round, { reads, requestedMs }] of this.#rounds) {
      if (requestedMs >= requestedBeforeMs) continue;
      this.#overdue.set(round, reads);
      this.refused(round);
    }
    this.#waiting = this.#waiting.filter((read) => {
      const late = read.deadlineMs <= nowMs;
      if (!late && read.sinceMs >= sinceBeforeMs) return !read.isSettled;
      if (settle(read)) this.#origin.readRefused(read.id, late ? 'deadline-exceeded' : 'no-leader');
      return false;
    });
  }

  refuseAll(code: ReadRefusedCode): void {
    for (const round of this.#rounds.keys()) this.refused(round);
    for (const read of this.#waiting) if (settle(read)) this.#origin.readRefused(read.id, code);
    this.#waiting = [];
  }

  #end(round: number): readonly WaitingRead[] {
    const reads = this.#rounds.get(round)?.reads ?? [];
    this.#rounds.delete(round);
    this.#inRounds -= reads.length;
    return reads;
  }
}

/** Returns false if the read already has its result. */
function settle(read: WaitingRead): boolean {
  if (read.isSettled) return false;
  read.isSettled = true;
  return true;
}
