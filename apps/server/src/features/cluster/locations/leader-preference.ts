import type { MemberView } from '../../../member/member.ts';

export interface LeaderPreferenceOptions {
  /** Number of ticks for which a voter must be current before it receives leadership. */
  readonly recoveryTicks: number;
  /** Number of ticks within which a current voter acknowledges a committed entry. */
  readonly electionTicks: number;
}

export type LeaderView = Pick<MemberView, 'memberId' | 'leaderId' | 'commitIndex' | 'members'>;

/** A voter in a better location than the leader. */
export interface Successor {
  readonly memberId: number;
  readonly rank: number;
}

interface Recovery extends Successor {
  /** The voter has been current since this tick. */
  readonly sinceTick: number;
  /** The commit index at `awaitedTick`, which the voter must acknowledge next. */
  readonly awaitedIndex: number;
  readonly awaitedTick: number;
}

/** The waiting time grows to at most this multiple: 32 minutes with the default options. */
export const waitFactorMax = 64;

/**
 * Decides when the leader transfers leadership to a better location. It has no clock and no I/O.
 *
 * Followers run the rule too, so that the next leader knows how often a location has lost leadership.
 */
export class LeaderPreference {
  readonly #options: LeaderPreferenceOptions;
  /** The multiple of the waiting time, by rank. A rank is missing until its first loss or failure. */
  readonly #waitFactors = new Map<number, number>();
  #recoveries: readonly Recovery[] = [];
  /** The rank of the last known leader, and the tick since which this rank leads. */
  #leading: { readonly rank: number; readonly sinceTick: number } | null = null;
  #tick = 0;

  constructor(options: LeaderPreferenceOptions) {
    this.#options = options;
  }

  /** Called once per heartbeat. Returns the voter that should receive leadership now. Its waiting time then starts again. */
  tick(view: LeaderView): Successor | null {
    this.#tick++;
    const leaderRank = view.members.find(({ memberId }) => memberId === view.leaderId)?.location?.leaderRank;
    if (leaderRank !== undefined) this.#recordLeader(leaderRank);
    this.#recoveries = leaderRank !== undefined && view.leaderId === view.memberId ? this.#nextRecoveries(view, leaderRank) : [];
    // Each transfer pauses writes, so the leader waits for a better location that is due soon.
    const soon = this.#recoveries.filter((recovery) => this.#ticksLeft(recovery) <= this.#options.recoveryTicks / 2);
    const bestRank = Math.min(...soon.map(({ rank }) => rank));
    const due = soon.find(
      (recovery) => recovery.rank === bestRank && recovery.awaitedTick === this.#tick && this.#ticksLeft(recovery) <= 0,
    );
    if (due === undefined) return null;
    this.#recoveries = this.#recoveries.filter((recovery) => recovery !== due);
    return { memberId: due.memberId, rank: due.rank };
  }

  /** Called after this member gave up leadership for a successor. If the successor loses the election, its rank has a loss. */
  transferred({ rank }: Successor): void {
    this.#recordLeader(rank);
    this.#recoveries = [];
  }

  /** Called if a successor did not take leadership. All voters wait again, and those of its rank twice as long. */
  transferFailed({ rank }: Successor): void {
    this.#doubleWait(rank);
    this.#recoveries = [];
  }

  #recordLeader(rank: number): void {
    const before = this.#leading;
    if (before?.rank === rank) {
      if (this.#tick - before.sinceTick >= waitFactorMax * this.#options.recoveryTicks) this.#waitFactors.delete(rank);
      return;
    }
    this.#leading = { rank, sinceTick: this.#tick };
    if (before === null || rank < before.rank) return;
    if (this.#waitFactors.has(before.rank)) this.#doubleWait(before.rank);
    else this.#waitFactors.set(before.rank, 1);
  }

  #nextRecoveries({ members, commitIndex }: LeaderView, leaderRank: number): Recovery[] {
    return members.flatMap(({ memberId, voter, connected, location, acknowledgedIndex }) => {
      if (!voter || !connected || location === null || location.leaderRank >= leaderRank) return [];
      const known = this.#recoveries.find((recovery) => recovery.memberId === memberId);
      if (acknowledgedIndex === null || acknowledgedIndex < (known?.awaitedIndex ?? 0))
        return known !== undefined && this.#tick - known.awaitedTick < this.#options.electionTicks ? [known] : [];
      const sinceTick = known?.sinceTick ?? this.#tick;
      return [{ memberId, rank: location.leaderRank, sinceTick, awaitedIndex: commitIndex, awaitedTick: this.#tick }];
    });
  }

  #ticksLeft({ rank, sinceTick }: Recovery): number {
    return sinceTick + (this.#waitFactors.get(rank) ?? 1) * this.#options.recoveryTicks - this.#tick;
  }

  #doubleWait(rank: number): void {
    this.#waitFactors.set(rank, Math.min(2 * (this.#waitFactors.get(rank) ?? 1), waitFactorMax));
  }
}
