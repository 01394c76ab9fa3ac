import type { Copy } from '@env-cli/regions';

import type { MonotonicMs } from '../../member/member.ts';
import type { Confirmation } from './home-confirmations.ts';

/** Confirmations that a delayed or stopped copy has not reached. At the limit, every second one is dropped, which overstates the age. */
const aheadMax = 512;

/** From `revision` of this region on, the copy has all writes that were acknowledged before `atMs`. */
interface Proof {
  readonly atMs: MonotonicMs;
  readonly revision: number;
}

const noProof: Proof = { atMs: -Infinity, revision: 0 };

/** The confirmations of one copy, and the newest ones that it has reached. */
class Proofs {
  #ahead: Confirmation[] = [];
  #newest = noProof;
  /** For a watch that has not sent the last changes yet. */
  #previous = noProof;

  get isWaiting(): boolean {
    return this.#ahead.length > 0;
  }

  add(confirmation: Confirmation): void {
    const { epoch, revision } = confirmation;
    const kept = this.#ahead.filter((each) => each.epoch === epoch && each.revision < revision);
    this.#ahead = [...(kept.length < aheadMax ? kept : kept.filter((_, at) => at % 2 === 0)), confirmation];
  }

  advance({ fill, epoch, position }: Copy, revision: number): void {
    const at = fill === null ? this.#ahead.findLastIndex((each) => each.epoch === epoch && each.revision <= position) : -1;
    if (at === -1) return;
    this.#previous = this.#newest;
    this.#newest = { atMs: this.#ahead[at]!.askedMs, revision };
    this.#ahead = this.#ahead.slice(at + 1);
  }

  currentAtMs(revision: number): MonotonicMs {
    if (revision >= this.#newest.revision) return this.#newest.atMs;
    return revision >= this.#previous.revision ? this.#previous.atMs : -Infinity;
  }
}

/** How current one copy is. Only responses of the home count, so it does not matter which region has supplied the states. */
export class CopyAge {
  /** When this member began to measure. */
  readonly sinceMs: MonotonicMs;
  /** When the last question began that the home has confirmed. */
  heardMs: MonotonicMs;
  isAsking = false;
  readonly #measured = new Proofs();
  /** A delayed copy reaches no confirmation for the whole delay. Only until then, the clock of the home tells its age. */
  readonly #estimated = new Proofs();

  constructor(nowMs: MonotonicMs) {
    this.sinceMs = this.heardMs = nowMs;
  }

  get isWaiting(): boolean {
    return this.#measured.isWaiting;
  }

  /** Whether the copy has reached a state that its home had after `sinceMs`. */
  get isMeasured(): boolean {
    return this.#measured.currentAtMs(Infinity) > -Infinity;
  }

  add(confirmation: Confirmation): void {
    const { epoch, askedMs, due } = confirmation;
    this.heardMs = askedMs;
    this.#measured.add(confirmation);
    if (due !== undefined && askedMs - due.delayMs < this.sinceMs)
      this.#estimated.add({ epoch, askedMs: askedMs - due.delayMs, revision: due.revision });
  }

  /** `revision` is that of the local state with this copy. */
  advance(copy: Copy, revision: number): void {
    this.#measured.advance(copy, revision);
    this.#estimated.advance(copy, revision);
  }

  /** The copy at a local revision has all writes that were acknowledged before the returned time. −∞ if none is known. */
  currentAtMs(revision: number): MonotonicMs {
    return Math.max(this.#measured.currentAtMs(revision), this.#estimated.currentAtMs(revision));
  }
}
