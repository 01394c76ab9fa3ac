import { assert } from '@env-cli/support';

/** Maximum number of writes in flight in a session. By default, the cluster stores this many results for a session. */
export const sessionWindowMax = 4096;

/**
 * A client session. Each write has a sequence number, so that the cluster executes repeated attempts only once.
 *
 * The cluster stores the results from `firstIncomplete` on. The numbers from there to the newest one form a window of limited
 * size.
 */
export class Session {
  /** 16 random bytes. */
  readonly id: Uint8Array;
  /** 1 for a sequence number in use, at the index `sequence % sessionWindowMax`. */
  readonly #incomplete = new Uint8Array(sessionWindowMax);
  #first = 1;
  #next = 1;

  constructor(id: Uint8Array) {
    this.id = id;
  }

  /** The lowest sequence number in use, or the next one if none is. */
  get firstIncomplete(): number {
    return this.#first;
  }

  /** Whether the window has space for another write. */
  get hasFreeSlot(): boolean {
    return this.#next - this.#first < sessionWindowMax;
  }

  /** Returns the sequence number for a new write. */
  nextSequence(): number {
    assert(this.hasFreeSlot, 'a sequence number is assigned only if the window has a free slot');
    this.#incomplete[this.#next % sessionWindowMax] = 1;
    return this.#next++;
  }

  /** Releases a sequence number that will not be sent again. */
  complete(sequence: number): void {
    this.#incomplete[sequence % sessionWindowMax] = 0;
    while (this.#first < this.#next && this.#incomplete[this.#first % sessionWindowMax] === 0) this.#first++;
  }
}
