import { assert } from '@env-cli/support';

/**
 * The kinds of events. Cancelled timers are not events.
 *
 * - `delivery`: a message, a forwarded batch, its reply, a broken connection or the end of a snapshot transfer
 * - `tick`: a tick of the Raft core
 * - `turn`: a turn of a thread, or a message between two threads of a member
 * - `disk`: the end of a sync, a read or a checkpoint
 * - `client`: a step, a retry or a timeout of a client
 * - `fault`: the beginning or the end of a fault, or the restart of a member
 */
export const eventKinds = ['delivery', 'tick', 'turn', 'disk', 'client', 'fault'] as const;

export type EventKind = (typeof eventKinds)[number];

/** A scheduled event. Callers use it only to cancel the event. */
export interface Event {
  readonly atMs: number;
  /** Events at the same time happen in the order in which they were scheduled. */
  readonly order: number;
  readonly kind: EventKind;
  /** Null after cancellation. */
  happen: (() => void) | null;
}

/** Virtual time. Events happen one after the other, and take no time. */
export class Timeline {
  readonly counts: Record<EventKind, number> = { delivery: 0, tick: 0, turn: 0, disk: 0, client: 0, fault: 0 };
  /** A binary heap. */
  readonly #heap: Event[] = [];
  #order = 0;
  #nowMs = 0;
  #events = 0;

  /** Milliseconds since the start of the run. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** The number of events so far. */
  get events(): number {
    return this.#events;
  }

  /** Schedules an event. */
  after(delayMs: number, kind: EventKind, happen: () => void): Event {
    assert(delayMs >= 0, 'events are scheduled in the future');
    const event: Event = { atMs: this.#nowMs + delayMs, order: this.#order++, kind, happen };
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!before(event, heap[parent]!)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = event;
    return event;
  }

  /** Cancels an event. */
  cancel(event: Event): void {
    event.happen = null;
  }

  /** Moves to the next event and runs it. Returns false if there is none. */
  step(): boolean {
    for (;;) {
      const first = this.#take();
      if (first === undefined) return false;
      const { happen } = first;
      if (happen === null) continue;
      this.#nowMs = first.atMs;
      this.#events++;
      this.counts[first.kind]++;
      happen();
      return true;
    }
  }

  #take(): Event | undefined {
    const heap = this.#heap;
    const first = heap[0];
    if (first === undefined) return undefined;
    const last = heap.pop()!;
    if (heap.length > 0) this.#sink(last);
    return first;
  }

  #sink(event: Event): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++;
      if (!before(heap[child]!, event)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = event;
  }
}

function before(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
