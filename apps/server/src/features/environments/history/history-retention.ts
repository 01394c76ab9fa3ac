import { readProgress, type ReadTables, type Revision, revisionAtTime } from '@env-cli/keyspace';

import { type Clocks, RetentionClock } from '../../../base/clocks/retention-clock.ts';
import type { Log } from '../../../base/observability/log.ts';
import { internalProposal } from '../../../calls/requests/internal-proposal.ts';
import { type Member, MemberUnavailable } from '../../../member/member.ts';
import { readAtStart } from '../../../member/read-at-start.ts';

export interface RetentionOptions extends Clocks {
  /** Age in milliseconds at which changes are deleted. Above 0. */
  readonly keepMs: number;
  readonly log: Pick<Log, 'info' | 'warn'>;
  /** Calls `run` periodically. Returns a function that stops it. */
  readonly every: (milliseconds: number, run: () => Promise<void>) => () => void;
}

/** The interval between checks is this share of the retention, within the bounds below. */
const intervalShare = 0.1;
const intervalMsMin = 1_000;
const intervalMsMax = 300_000;

/** Timeout for a read or a proposal. The next check retries it. */
const timeoutMs = 10_000;

/** The leader warns if the retention clock is more than this behind the wall clock. */
const quietLagMsMax = 3_600_000;

const principal = 'history retention';

/** Compacts the history by age while this member is the leader. */
export class HistoryRetention {
  readonly #member: Member;
  readonly #options: RetentionOptions;
  #stopChecking: (() => void) | null = null;
  /** Null until the state has a time. */
  #clock: RetentionClock | null = null;
  #isChecking = false;
  #isLagging = false;

  private constructor(member: Member, options: RetentionOptions) {
    this.#member = member;
    this.#options = options;
  }

  static async start(member: Member, options: RetentionOptions): Promise<HistoryRetention> {
    const retention = new HistoryRetention(member, options);
    // Do not wait for the first check: by then, this member may have written its own wall clock to the state.
    await retention.#startClock();
    const intervalMs = Math.min(intervalMsMax, Math.max(intervalMsMin, options.keepMs * intervalShare));
    retention.#stopChecking = options.every(intervalMs, () => retention.#check());
    return retention;
  }

  stop(): void {
    this.#stopChecking?.();
  }

  async #startClock(): Promise<void> {
    const { peopleTimeMs } = await readAtStart(this.#member, readProgress);
    if (peopleTimeMs > 0) this.#clock = new RetentionClock(this.#options, peopleTimeMs);
  }

  async #check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      if (this.#clock === null) return await this.#startClock();
      // Followers advance their clocks too, because they can become the leader.
      const nowMs = this.#clock.advance();
      if (this.#member.view().role !== 'leader') return;
      this.#reportLag(this.#options.wallMs() - nowMs);
      const revision = await this.#read((tables) => dueRevision(tables, nowMs - this.#options.keepMs));
      if (revision !== null) await this.#compact(revision);
    } catch (error) {
      // This member lost leadership, is overloaded or stops.
      if (!(error instanceof MemberUnavailable)) throw error;
    } finally {
      this.#isChecking = false;
    }
  }

  async #compact(revision: Revision): Promise<void> {
    const { log } = this.#options;
    const proposal = internalProposal({ kind: 'compact', revision }, { principal });
    const { result } = await this.#member.propose(proposal, performance.now() + timeoutMs);
    if (result.kind === 'applied') log.info({ revision }, 'the history was compacted by age');
    if (result.kind === 'refused')
      log.warn({ revision, code: result.refusal.code }, 'the compaction by age was refused and will be retried');
  }

  #reportLag(lagMs: number): void {
    const wasLagging = this.#isLagging;
    this.#isLagging = lagMs > quietLagMsMax;
    if (!this.#isLagging || wasLagging) return;
    this.#options.log.warn(
      { lagSeconds: Math.round(lagMs / 1_000) },
      'the history is kept longer than storage.history_keep_time: the clock jumped ahead, or this member started with an old state. Check the clock',
    );
  }

  /** An outdated state is safe: it only results in an earlier revision. */
  #read<T>(work: (tables: ReadTables) => T): Promise<T> {
    return this.#member.read({ freshness: { kind: 'any' }, appliedIndex: 0, deadline: performance.now() + timeoutMs }, work);
  }
}

/** The revision for a compaction of all changes up to a time; null if there are none. */
function dueRevision(tables: ReadTables, timeMs: number): Revision | null {
  const progress = readProgress(tables);
  const revision = revisionAtTime(tables, progress, timeMs);
  return revision > progress.floor ? revision : null;
}
