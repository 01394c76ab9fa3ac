import { performance } from 'node:perf_hooks';

import type { Member } from '../../../member/member.ts';

/** Utilization of the API thread above which it is busy. */
const utilizationMax = 0.7;

/** The total times for which an event loop has worked and waited, in milliseconds. */
interface LoopTimes {
  readonly active: number;
  readonly idle: number;
}

/** The writes of clients on this member, and the load of its API thread. Each method covers the time since its previous call. */
export class WriteLoad {
  readonly #member: Member;
  readonly #ownProposals: () => number;
  readonly #loopTimes: () => LoopTimes;
  #revision = 0;
  #checkedRevision = 0;
  #checkedLoop: LoopTimes;
  readonly stop: () => void;

  /** `ownProposals` returns the number of pending proposals that do not belong to clients. */
  constructor(member: Member, ownProposals: () => number, loopTimes: () => LoopTimes = () => performance.eventLoopUtilization()) {
    this.#loopTimes = loopTimes;
    this.#checkedLoop = loopTimes();
    this.#member = member;
    this.#ownProposals = ownProposals;
    this.stop = member.onApplied((revision) => {
      this.#revision = revision;
    });
  }

  /** Whether clients write. While a busy thread reads and encrypts their writes, none of them is proposed yet. */
  hasWrites(): boolean {
    const hasWritten = this.#revision > this.#checkedRevision;
    this.#checkedRevision = this.#revision;
    return hasWritten || this.#member.pendingProposals > this.#ownProposals();
  }

  /** Whether the API thread has hardly any free time. */
  isBusy(): boolean {
    const loop = this.#loopTimes();
    const activeMs = loop.active - this.#checkedLoop.active;
    const idleMs = loop.idle - this.#checkedLoop.idle;
    this.#checkedLoop = loop;
    return activeMs > utilizationMax * (activeMs + idleMs);
  }
}
