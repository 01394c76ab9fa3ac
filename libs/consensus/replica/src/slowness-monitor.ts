import { SlowPeriod } from './slow-period.ts';

/** Fraction of an election timeout above which a log write, or the time between two ticks, counts as slow. */
const slowFraction = 0.5;

/** Number of election timeouts without a slow event after which a member has recovered. */
const recoveryElections = 2;

/** A slow write counts only if a quorum of other members needed at most this fraction of its time. No other leader would help otherwise. */
const overtakenFraction = 0.5;

export interface SlownessMonitorOptions {
  /** The shortest election timeout, in milliseconds. */
  readonly electionMs: number;
  /** Milliseconds for which a leader may be repeatedly slow. */
  readonly toleranceMs: number;
}

/**
 * Measures how slow this member's thread and log disk are. Other members cannot detect this: heartbeats do not wait for the disk,
 * and a thread that is late by less than an election timeout still sends enough of them.
 */
export class SlownessMonitor {
  readonly #slowMs: number;
  readonly #toleranceMs: number;
  readonly #thread: SlowPeriod;
  readonly #disk: SlowPeriod;
  /** The number of log writes that are not durable, and when the last one ended or the first one began. */
  #writesOpen = 0;
  #progressMs = 0;
  /** Since when the cluster has committed entries that this log has not flushed. */
  #overtakenMs = Number.POSITIVE_INFINITY;

  constructor({ electionMs, toleranceMs }: SlownessMonitorOptions) {
    this.#slowMs = slowFraction * electionMs;
    this.#toleranceMs = toleranceMs;
    this.#thread = new SlowPeriod(recoveryElections * electionMs);
    this.#disk = new SlowPeriod(recoveryElections * electionMs);
  }

  /** Records a tick. `beforeMs` is the time of the previous one. */
  ticked(beforeMs: number, nowMs: number): void {
    if (nowMs - beforeMs > this.#slowMs) this.#thread.record(beforeMs, nowMs);
  }

  writeBegun(nowMs: number): void {
    if (this.#writesOpen++ === 0) this.#progressMs = nowMs;
  }

  writeEnded(nowMs: number): void {
    this.#noteDisk(nowMs);
    this.#writesOpen--;
    this.#progressMs = nowMs;
    this.#overtakenMs = Number.POSITIVE_INFINITY;
  }

  /** Records that the other members have committed an entry without this log. */
  overtaken(nowMs: number): void {
    this.#overtakenMs = Math.min(this.#overtakenMs, nowMs);
  }

  /** Called at the start of a leadership, so that earlier slow events do not count. */
  reset(): void {
    this.#thread.reset();
    this.#disk.reset();
  }

  /** Why this member should not lead, as a predicate that follows the member's name in a message; null if it is fast enough. */
  slowReason(nowMs: number): string | null {
    // A write in progress counts with its duration so far.
    this.#noteDisk(nowMs);
    const threadMs = this.#thread.durationMs(nowMs);
    const diskMs = this.#disk.durationMs(nowMs);
    if (Math.max(threadMs, diskMs) <= this.#toleranceMs) return null;
    return threadMs > diskMs
      ? `has had a slow thread for ${Math.round(threadMs)} ms, with repeated delays of more than half an election timeout. Check its CPU load`
      : `has had a slow log disk for ${Math.round(diskMs)} ms, with repeated writes of more than half an election timeout. Check this disk`;
  }

  #noteDisk(nowMs: number): void {
    const waitMs = nowMs - this.#progressMs;
    const areOthersFaster = this.#overtakenMs - this.#progressMs <= overtakenFraction * waitMs;
    if (this.#writesOpen > 0 && waitMs > this.#slowMs && areOthersFaster) this.#disk.record(this.#progressMs, nowMs);
  }
}
