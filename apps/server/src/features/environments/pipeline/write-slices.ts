import { setImmediate as nextTurn } from 'node:timers/promises';

import type { WriteRequest } from '@env-cli/wire';

import type { CallContext } from '../../../calls/admission/call-context.ts';
import { sealedValuesMax } from '../../../calls/writes/write-body.ts';
import type { WriteCallbacks, Writes } from '../../../calls/writes/writes.ts';

/**
 * Number of values to encrypt from which a message is sliced. A much larger message can block the thread for longer than a client waits
 * for the response to a ping. The client would then send the same writes to the next member, and block that one too.
 * Smaller messages stay whole, because slices make the batches smaller.
 */
const slicedValuesMin = 16_384;

/** Number of values to encrypt after which a slice ends. */
export const sliceValuesMax = 4096;

/**
 * Starts the writes of a message in their order, and lets other calls run between slices of them. Resolves when all have started.
 * Returns null for a message that stays whole, so that the caller need not wait.
 */
export function writeInSlices(
  writes: Pick<Writes, 'writeAll'>,
  context: CallContext,
  requests: readonly WriteRequest[],
  callbacks: Omit<WriteCallbacks, 'started'>,
): Promise<void> | null {
  if (sealedValuesMax(requests) < slicedValuesMin) {
    writes.writeAll(context, requests, callbacks);
    return null;
  }
  const startSlices = async (): Promise<void> => {
    for (let end = 0; end < requests.length;) {
      const first = end;
      for (let count = 0; count < sliceValuesMax && end < requests.length; end++) count += sealedValuesMax([requests[end]!]);
      // A slice can wait for the state or for a key, and the next one must not overtake it.
      const { promise, resolve } = Promise.withResolvers<{ readonly error: unknown } | undefined>();
      writes.writeAll(context, requests.slice(first, end), {
        done: (at, done) => callbacks.done(first + at, done),
        failed: (at, error) => callbacks.failed(first + at, error),
        started: resolve,
      });
      const failure = await promise;
      // Without a leader, each further slice would wait just as long, and hold up the later calls of the stream.
      if (failure !== undefined) for (; end < requests.length; end++) callbacks.failed(end, failure.error);
      await nextTurn();
    }
  };
  return startSlices();
}
