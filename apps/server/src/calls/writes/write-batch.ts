import type { WriteRequest } from '@env-cli/wire';

import type { CallContext } from '../admission/call-context.ts';
import type { ProposalResult } from './proposal-result.ts';

/** Callbacks for the result of each write, by its index in the batch. A promise for each would be a large part of its cost. */
export interface WriteCallbacks {
  readonly done: (at: number, done: ProposalResult) => void;
  readonly failed: (at: number, error: unknown) => void;
  /** Called once, when each write has started or failed. `failure` is set if the state or the keys that they share were not available. */
  readonly started?: ((failure?: { readonly error: unknown }) => void) | undefined;
}

/** The writes of one call, or of one message of a stream. */
export interface WriteBatch {
  readonly context: CallContext;
  readonly requests: readonly WriteRequest[];
  readonly callbacks: WriteCallbacks;
}

/** Fails the writes from `first` on, because something that they share is not available. */
export function failBatch({ requests, callbacks }: WriteBatch, error: unknown, first = 0): void {
  for (let at = first; at < requests.length; at++) callbacks.failed(at, error);
  callbacks.started?.({ error });
}

/** Passes a batch with one write to `start`, and returns the result of that write. */
export function resultOfWrite(
  context: CallContext,
  request: WriteRequest,
  start: (batch: WriteBatch) => void,
): Promise<ProposalResult> {
  return new Promise((resolve, reject) => {
    const callbacks: WriteCallbacks = {
      done: (_at, done) => {
        context.trace?.written(request, done);
        resolve(done);
      },
      failed: (_at, error) => reject(error),
    };
    start({ context, requests: [request], callbacks });
  });
}
