import { onExpired } from '../calls/bounds.ts';
import type { PendingCall } from './pending-call.ts';

/** Calls whose deadlines are in the same millisecond. */
interface Group {
  readonly deadlineMs: number;
  readonly calls: PendingCall[];
  /** Removes one call. The last one also removes the timer. */
  readonly unbind: () => void;
  unsettled: number;
}

/**
 * Reports the calls of a pipeline whose bounds expire.
 * Calls that start together share a timer, because one timer for each would take a tenth of their time.
 */
export class CallDeadlines {
  readonly #expire: (call: PendingCall) => void;
  /** The group that can take further calls. */
  #last: Group | null = null;

  constructor(expire: (call: PendingCall) => void) {
    this.#expire = expire;
  }

  /** Returns a function that must be called once, when the call is settled. */
  add(call: PendingCall): () => void {
    const { bounds } = call;
    // Calls without a deadline would all join one group, which keeps its settled calls in memory.
    if (bounds.signal !== undefined || bounds.deadlineMs === Infinity) return onExpired(bounds, () => this.#expire(call));
    const deadlineMs = Math.ceil(bounds.deadlineMs);
    const group = this.#last?.deadlineMs === deadlineMs ? this.#last : (this.#last = this.#newGroup(call, deadlineMs));
    group.calls.push(call);
    group.unsettled++;
    return group.unbind;
  }

  #newGroup({ bounds }: PendingCall, deadlineMs: number): Group {
    const close = (): void => {
      if (this.#last === group) this.#last = null;
    };
    const cancel = onExpired({ ...bounds, deadlineMs }, () => {
      close();
      for (const call of group.calls) if (call.state !== 'settled') this.#expire(call);
    });
    const unbind = (): void => {
      if (--group.unsettled > 0) return;
      close();
      cancel();
    };
    const group: Group = { deadlineMs, calls: [], unbind, unsettled: 0 };
    return group;
  }
}
