import { setImmediate } from 'node:timers/promises';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import type { Inbox } from '../../../calls/transport-calls.ts';

/** Requests after which other calls get a turn. */
const requestsPerTurn = 100;

/** Presents a list as the requests of a stream whose client has ended its side. */
export class ListedRequests<T> implements Inbox<T> {
  cancelled = false;
  readonly #context: CallContext;
  #requests: readonly T[];
  #taken = 0;

  constructor(requests: readonly T[], context: CallContext) {
    this.#requests = requests;
    this.#context = context;
    context.onCancelled(() => (this.cancelled = true));
  }

  async next(): Promise<T | null> {
    if (++this.#taken % requestsPerTurn === 0) await setImmediate();
    return this.#requests[this.#taken - 1] ?? null;
  }

  close(): void {
    this.#requests = [];
  }

  onCancelled(listener: () => void): void {
    this.#context.onCancelled(listener);
  }
}
