import { RegionError } from '@env-cli/federation';

import { type Member, MemberUnavailable, type MonotonicMs } from '../../member/member.ts';
import type { Selection } from '../requests/selection.ts';
import { type Lag, standingOfLag, worstLag } from '../responses/lag.ts';
import type { CallerRights } from '../rights/caller-rights.ts';
import type { ReadRequirements } from './read-requirements.ts';

/** The ages of the copies of a region. `CopyAges` implements it. */
export interface MeasuredCopies {
  /** Whether a newer local state can change an age. */
  readonly needsState: boolean;
  /** Compares the copies with the confirmations so far. Asks the homes again with `asksAll`, or if the placements have changed. */
  measure(asksAll: boolean, onConfirmed: () => void): Promise<void>;
  /** The ids of the placements that can lag, among those that a caller has selected. With null, among all. */
  laggingIn(selection: Selection | null, rights?: CallerRights): readonly number[];
  /** The highest lag of these placements at a local revision. Null without placements. */
  lagOf(ids: readonly number[], revision: number, problemAfterMs: number): Lag | null;
}

export interface AgeTimes {
  /** The time between two questions to each home, and the least time between two to the leader. */
  readonly intervalMs: number;
  /** A lag is a problem after this time without a confirmation. */
  readonly problemAfterMs: number;
}

/** A region counts as silent after the same time, which is longer than an election. */
const defaultTimes: AgeTimes = { intervalMs: 1_000, problemAfterMs: 10_000 };
/** After these shares of `problemAfterMs` without a confirmation, a member asks its leader, and the confirmation is overdue. */
const askAtShare = 0.15;
const overdueAtShare = 0.4;
/** Changes and confirmations within this time share one read of the state. */
const gatherMs = 20;
/** The pause between the questions of a member that has not met its leader yet. */
const firstRetryMs = 50;

/** Knows how old the state of this member can be: behind its leader, and behind the homes of its copies. It uses one monotonic clock. */
export class StateAges {
  readonly #member: Member;
  readonly #copies: MeasuredCopies | null;
  readonly #listeners = new Set<() => void>();
  /** Null while it does not measure. */
  #run: (AgeTimes & { readonly onFault: (error: unknown) => void; readonly end: () => void }) | null = null;
  /** This member has all writes that its cluster had acknowledged before this time. */
  #currentAtMs: MonotonicMs = -Infinity;
  #isAskingLeader = false;
  #gathering: NodeJS.Timeout | undefined;
  #retry: NodeJS.Timeout | undefined;
  #standings = '';

  constructor(member: Member, copies: MeasuredCopies | null = null) {
    this.#member = member;
    this.#copies = copies;
  }

  start(onFault: (error: unknown) => void, times: AgeTimes = defaultTimes): this {
    const tick = (): void => {
      this.#guard(this.#askLeader());
      this.#guard(this.#measureCopies(true));
    };
    const timer = setInterval(tick, times.intervalMs).unref();
    const unsubscribe = this.#copies && this.#member.onApplied(this.#measureSoon);
    const end = (): void => {
      clearInterval(timer);
      clearTimeout(this.#gathering);
      unsubscribe?.();
    };
    this.#run = { ...times, onFault, end };
    tick();
    return this;
  }

  stop(): void {
    this.#run?.end();
    this.#run = null;
  }

  /** Calls the listener when a lag has changed its standing. Returns the function that ends this. */
  onChanged(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The placements of a selection that can lag. The result holds for one version of the federation. */
  laggingIn(selection: Selection, rights: CallerRights): readonly number[] {
    return this.#copies?.laggingIn(selection, rights) ?? [];
  }

  /** The lag of the state at a revision, for these placements and local names. Null if it is current. */
  lagOf(ids: readonly number[], revision: number): Lag | null {
    if (this.#run === null) return null;
    return worstLag(this.#ownLag(), this.#copies?.lagOf(ids, revision, this.#run.problemAfterMs) ?? null);
  }

  /** The lag that the response to a read reports. */
  lagOfRead(
    { rights, progress }: { readonly rights: CallerRights; readonly progress: { readonly revision: number } },
    { freshness, revision }: Pick<ReadRequirements, 'freshness' | 'revision'>,
    selection: Selection,
  ): Lag | null {
    if (freshness.kind === 'strong' || revision !== 0) return null;
    const lag = this.lagOf(this.laggingIn(selection, rights), progress.revision);
    return lag === null || freshness.kind === 'any' ? lag : { ...lag, ageMs: Math.min(lag.ageMs, freshness.maxLagMs) };
  }

  #ownLag(): Lag | null {
    const nowMs = performance.now();
    if (nowMs - this.#currentAtMs < this.#run!.problemAfterMs) return null;
    const problem = `the member ${this.#member.identity.memberId} does not follow a leader. Check \`env-cli cluster status\``;
    return { ageMs: nowMs - this.#currentAtMs, problem };
  }

  async #askLeader(): Promise<void> {
    const askedMs = performance.now();
    const spentShare = (askedMs - this.#currentAtMs) / this.#run!.problemAfterMs;
    if (this.#isAskingLeader || spentShare < askAtShare) return;
    this.#isAskingLeader = true;
    try {
      const deadline = askedMs + this.#run!.problemAfterMs / 2;
      // An ordinary read would end the transaction that the writes share. Only an overdue confirmation is worth that.
      const skipsStaged = spentShare < overdueAtShare;
      await this.#member.read({ freshness: { kind: 'strong' }, appliedIndex: 0, deadline, skipsStaged }, () => undefined);
      this.#currentAtMs = askedMs;
    } finally {
      this.#isAskingLeader = false;
      // Until its first confirmation, a member reports a problem: its state can be a backup that it has not marked as restored yet.
      clearTimeout(this.#retry);
      if (this.#currentAtMs === -Infinity)
        this.#retry = setTimeout(() => this.#run && this.#guard(this.#askLeader()), firstRetryMs).unref();
    }
  }

  async #measureCopies(asksAll: boolean): Promise<void> {
    await this.#copies?.measure(asksAll, this.#measureSoon);
  }

  readonly #measureSoon = (): void => {
    this.#gathering ??= setTimeout(() => {
      this.#gathering = undefined;
      if (this.#run !== null && this.#copies?.needsState === true) this.#guard(this.#measureCopies(false));
    }, gatherMs).unref();
  };

  /** Notifies the listeners after a measurement, also after a failed one. */
  #guard(measurement: Promise<void>): void {
    void measurement
      .catch((error: unknown) => {
        if (!(error instanceof MemberUnavailable || error instanceof RegionError)) this.#run?.onFault(error);
      })
      .then(() => this.#notify());
  }

  #notify(): void {
    const each = (this.#copies?.laggingIn(null) ?? []).map((id) => `${id} ${standingOfLag(this.lagOf([id], Infinity))}`);
    const standings = `${standingOfLag(this.lagOf([], Infinity))} ${each.join()}`;
    if (standings === this.#standings) return;
    this.#standings = standings;
    for (const listener of this.#listeners) listener();
  }
}
