import type { PendingCall } from './pending-call.ts';

/** Maximum number of calls in flight on one stream (see `PipelineRequest.calls`). */
export const unansweredMax = 16_384;

/**
 * The calls of a stream that were sent and have no response yet, by their ids. Calls that expired in the meantime are included.
 *
 * The calls are stored in the reused slots of an array. A `Map` copies its table every few thousand calls. Measurements showed
 * that the old tables kept finished calls alive in the old generation of the heap, and garbage collection then took more time
 * than everything else.
 */
export class InFlightCalls {
  readonly #places: (PendingCall | undefined)[] = [];
  readonly #ids: number[] = [];
  readonly #free: number[] = [];
  #sent = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Adds a call that is sent, and returns its id. Ids increase and are never reused. */
  add(call: PendingCall): number {
    const place = this.#free.pop() ?? this.#places.length;
    const id = ++this.#sent * unansweredMax + place;
    this.#places[place] = call;
    this.#ids[place] = id;
    this.#size++;
    return id;
  }

  /** Removes and returns the call with this id. Returns undefined if it has a response already. */
  take(id: number): PendingCall | undefined {
    const place = id % unansweredMax;
    const call = this.#places[place];
    if (call === undefined || this.#ids[place] !== id) return undefined;
    this.#places[place] = undefined;
    this.#free.push(place);
    this.#size--;
    return call;
  }

  /** The shortest time that a member can use before it responds to one of the calls, in milliseconds. */
  get waitMsMin(): number {
    return this.#places.reduce((min, call) => (call === undefined ? min : Math.min(min, call.waitMs)), Infinity);
  }

  /** All calls in the order in which they were sent. */
  inSendOrder(): PendingCall[] {
    const places = [...this.#places.keys()].filter((place) => this.#places[place] !== undefined);
    return places.toSorted((a, b) => this.#ids[a]! - this.#ids[b]!).map((place) => this.#places[place]!);
  }
}
