import { entryLimits } from '@env-cli/environments';
import type { MemberId, Term } from '@env-cli/raft';

import type { ReplicaLimits } from './replica-limits.ts';
import { commandAt, commandBytesAt, type ProposalBatch, sizeOf } from './proposal-batch.ts';

/** A batch of which at least one command is not proposed yet. */
export interface WaitingBatch {
  readonly batch: ProposalBatch;
  /** Null if the batch came from this member's API. */
  readonly forwardedBy: { readonly member: MemberId; readonly id: number; readonly term: Term } | null;
  readonly sinceMs: number;
  /** Commands before this index are proposed or expired. */
  next: number;
}

/** Consecutive commands of one batch, from `first` (inclusive) to `end` (exclusive). */
export interface BatchPart {
  readonly waiting: WaitingBatch;
  readonly first: number;
  readonly end: number;
}

/** The content of the next entry. */
export interface PackedEntry {
  readonly commands: readonly Uint8Array[];
  readonly parts: readonly BatchPart[];
}

/** Commands in order of arrival, until they are proposed, forwarded or refused. */
export class ProposalQueue {
  readonly #limits: ReplicaLimits;
  #batches: WaitingBatch[] = [];
  #commands = 0;
  #bytes = 0;

  constructor(limits: ReplicaLimits) {
    this.#limits = limits;
  }

  get commands(): number {
    return this.#commands;
  }

  get batches(): readonly WaitingBatch[] {
    return this.#batches;
  }

  /** Returns false if there is no space for the whole batch. An empty queue accepts a batch of any size. */
  add(waiting: WaitingBatch): boolean {
    const size = sizeOf(waiting.batch);
    const full =
      this.#commands + size > this.#limits.waitingCommandsMax ||
      this.#bytes + waiting.batch.bytes.length > this.#limits.waitingBytesMax;
    if (full && this.#commands > 0) return false;
    this.#batches.push(waiting);
    this.#commands += size;
    this.#bytes += waiting.batch.bytes.length;
    return true;
  }

  /** Returns the content of the next entry, or null if the queue is empty. Does not change the queue; see `take`. */
  pack(nowMs: number): PackedEntry | null {
    const commands: Uint8Array[] = [];
    const parts: BatchPart[] = [];
    let bytes = 0;
    let rows = 0;
    for (const waiting of this.#batches) {
      const size = sizeOf(waiting.batch);
      let first = waiting.next;
      let place = first;
      for (; place < size; place++) {
        if (waiting.batch.deadlinesMs[place]! <= nowMs) {
          if (place > first) parts.push({ waiting, first, end: place });
          first = place + 1;
          continue;
        }
        const commandBytes = commandBytesAt(waiting.batch, place);
        const commandRows = waiting.batch.rows[place]!;
        const full =
          commands.length === this.#limits.entryCommandsMax ||
          bytes + commandBytes > this.#limits.entryBytesMax ||
          rows + commandRows > entryLimits.commandRowsMax;
        if (full && commands.length > 0) {
          if (place > first) parts.push({ waiting, first, end: place });
          return { commands, parts };
        }
        commands.push(commandAt(waiting.batch, place));
        bytes += commandBytes;
        rows += commandRows;
      }
      if (place > first) parts.push({ waiting, first, end: place });
    }
    return commands.length === 0 ? null : { commands, parts };
  }

  /** Removes the packed commands, and expired commands before them, from the queue. */
  take(packed: PackedEntry): void {
    for (const { waiting, end } of packed.parts) this.advance(waiting, end);
  }

  /** Removes the commands of a batch before `place` from the queue. */
  advance(waiting: WaitingBatch, place: number): void {
    this.#commands -= place - waiting.next;
    waiting.next = place;
  }

  /**
   * Marks expired commands, so that they are never packed. Returns the request counters of those that came from this member's
   * API. The mark is a deadline of −∞, which prevents a second report.
   */
  expire(nowMs: number): number[] {
    const counters: number[] = [];
    for (const waiting of this.#batches) {
      const { deadlinesMs, counters: all } = waiting.batch;
      for (let place = waiting.next; place < deadlinesMs.length; place++) {
        if (deadlinesMs[place]! > nowMs) continue;
        if (deadlinesMs[place] !== -Infinity && waiting.forwardedBy === null) counters.push(all[place]!);
        deadlinesMs[place] = -Infinity;
        if (place === waiting.next) this.advance(waiting, place + 1);
      }
    }
    return counters;
  }

  /** Removes empty batches and those that `shouldRemove` selects. Returns them in order. */
  sweep(shouldRemove: (waiting: WaitingBatch) => boolean): WaitingBatch[] {
    const removed: WaitingBatch[] = [];
    const remaining: WaitingBatch[] = [];
    for (const waiting of this.#batches) {
      const left = sizeOf(waiting.batch) - waiting.next;
      if (left > 0 && !shouldRemove(waiting)) {
        remaining.push(waiting);
        continue;
      }
      this.#commands -= left;
      this.#bytes -= waiting.batch.bytes.length;
      removed.push(waiting);
    }
    if (removed.length > 0) this.#batches = remaining;
    return removed;
  }
}
