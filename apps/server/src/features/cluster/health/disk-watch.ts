import type { Log } from '../../../base/observability/log.ts';
import { type Member, MemberUnavailable } from '../../../member/member.ts';

/** An operation hangs after this many election timeouts, but not before {@link hangMsMin}. Clients give up after 10 seconds. */
const hangElections = 3;
const hangMsMin = 3_000;
/** The disk of a peer is better if it is this many times as fast. Equally slow disks differ less, although their operations start at different times. */
const betterFactor = 3;
/** Milliseconds between two questions to the same peer, and between two attempts to transfer leadership. */
const repeatMs = 1_000;
/** Timeout of a transfer, and of the read that shows whether the member has caught up. */
const timeoutMs = 10_000;

export interface DiskWatchOptions {
  readonly electionMs: number;
  /** Returns the recent wait of another member for its disk, or null without a response. */
  readonly waitMsAt: (address: string) => Promise<number | null>;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

type WatchedMember = Pick<Member, 'disk' | 'view' | 'read' | 'request'>;

/** Stalls the member while its disk hangs and another voter has a better one (docs/decisions/0159-hanging-disks.md). */
export class DiskWatch {
  readonly #member: WatchedMember;
  readonly #options: DiskWatchOptions;
  readonly #hangMs: number;
  /** By voter that has responded during this hang: whether its disk is better. */
  #isBetter = new Map<number, boolean>();
  #askedMs = Number.NEGATIVE_INFINITY;
  #transferredMs = Number.NEGATIVE_INFINITY;
  #isTransferring = false;
  #isCatchingUp = false;

  constructor(member: WatchedMember, options: DiskWatchOptions) {
    this.#member = member;
    this.#options = options;
    this.#hangMs = Math.max(hangMsMin, hangElections * options.electionMs);
  }

  /** Call it every `diskSampleMs`, with `performance.now()`. */
  check(nowMs: number): void {
    const { disk } = this.#member;
    disk.sample(nowMs);
    const operation = disk.overdue(this.#hangMs);
    if (operation === null && !disk.isStalled) {
      // A new map, so that a late response does not count for the next hang.
      this.#isBetter = new Map();
      return;
    }
    if (nowMs - this.#askedMs >= repeatMs) this.#askVoters(nowMs);
    const hasBetter = [...this.#isBetter.values()].includes(true);
    if (hasBetter && !disk.isStalled) {
      this.#options.log.warn({ operation }, 'the disk hangs, so the member refuses calls and is not ready. Check this disk');
      disk.stall();
    }
    if (!hasBetter && this.#isBetter.size > 0) this.#resume('the disks of the other voters are slow too');
    if (!disk.isStalled) return;
    if (disk.recentWaitMs < this.#hangMs) void this.#catchUp(nowMs);
    else void this.#transferLeadership(nowMs);
  }

  #askVoters(nowMs: number): void {
    this.#askedMs = nowMs;
    const view = this.#member.view();
    for (const { memberId, voter, apiAddress } of view.members)
      if (voter && memberId !== view.memberId && apiAddress !== null) void this.#ask(memberId, apiAddress);
  }

  async #ask(memberId: number, address: string): Promise<void> {
    const isBetter = this.#isBetter;
    const ownMs = Math.max(this.#member.disk.recentWaitMs, this.#hangMs);
    const waitMs = await this.#options.waitMsAt(address);
    if (waitMs === null) isBetter.delete(memberId);
    else isBetter.set(memberId, waitMs * betterFactor < ownMs);
  }

  async #transferLeadership(nowMs: number): Promise<void> {
    const { role, members } = this.#member.view();
    if (role !== 'leader' || this.#isTransferring || nowMs - this.#transferredMs < repeatMs) return;
    const voters = members.filter(({ voter }) => voter);
    const better = voters.filter(({ memberId }) => this.#isBetter.get(memberId) === true);
    // A vote needs a working disk. Without a quorum of them, the transfer would leave the cluster without a leader.
    if (better.length <= voters.length / 2) return;
    const [successor] = better.toSorted((a, b) => (b.acknowledgedIndex ?? 0) - (a.acknowledgedIndex ?? 0));
    this.#isTransferring = true;
    this.#transferredMs = nowMs;
    const to = successor!.memberId;
    const reply = await this.#member.request({ kind: 'transfer', to }, nowMs + timeoutMs).catch(() => null);
    this.#isTransferring = false;
    if (reply?.kind === 'not-transferred')
      this.#options.log.warn(`member ${to} did not take leadership from this member, whose disk hangs. The transfer is repeated`);
  }

  async #catchUp(nowMs: number): Promise<void> {
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    const need = { freshness: { kind: 'strong' }, appliedIndex: 0, deadline: nowMs + timeoutMs, ignoresStall: true } as const;
    try {
      await this.#member.read(need, () => undefined);
    } catch (error) {
      if (!(error instanceof MemberUnavailable)) throw error;
      // Without a leader, the member cannot catch up. It then serves what any member without a leader serves.
      if (error.code !== 'no-leader') return;
    } finally {
      this.#isCatchingUp = false;
    }
    if (this.#member.disk.recentWaitMs < this.#hangMs) this.#resume('its disk works');
  }

  #resume(why: string): void {
    if (!this.#member.disk.isStalled) return;
    this.#member.disk.resume();
    this.#options.log.info(`the member accepts calls again, because ${why}`);
  }
}
