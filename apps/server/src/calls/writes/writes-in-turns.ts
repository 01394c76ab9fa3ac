import type { WriteRequest } from '@env-cli/wire';

import type { CallContext } from '../admission/call-context.ts';
import type { Turns } from '../callers/turns.ts';
import { sizeOfWrite } from './write-size.ts';
import type { WriteCallbacks } from './write-batch.ts';
import type { Writes } from './writes.ts';

/** A window has several slices, so that the threads of a member can work on different ones at the same time. */
const slicesPerWindow = 4;

export interface StreamedWrites extends Omit<WriteCallbacks, 'started'> {
  readonly requests: readonly WriteRequest[];
  /** Admits one slice, so that its wait does not count towards its deadline. If it throws, the remaining writes fail. */
  readonly admit: () => CallContext;
}

/** Starts the writes of a message in their order, one slice for each job. Resolves when the next message can follow. */
export async function writeInTurns(writes: Pick<Writes, 'startBatch'>, turns: Turns, message: StreamedWrites): Promise<void> {
  const { requests, admit, done, failed } = message;
  let end = 0;

  /** Resolves when the next slice can start. */
  const startSlice = (): Promise<{ readonly error: unknown } | undefined> | undefined => {
    const context = admit();
    const first = end;
    const weightMax = turns.allowance.writeWeightMax / slicesPerWindow;
    const bytes: number[] = [];
    let weight = 0;
    while (weight < weightMax && end < requests.length) {
      const size = sizeOfWrite(requests[end++]!);
      weight += size.weight;
      bytes.push(size.bytes);
    }
    const release = turns.writes.add(weight);
    let open = end - first;
    // A slice can wait for the state or for a key, and the next one must not overtake it.
    const start = open === requests.length ? undefined : Promise.withResolvers<{ readonly error: unknown } | undefined>();
    writes.startBatch({
      context,
      requests: requests.slice(first, end),
      callbacks: {
        done: (at, result) => {
          if (--open === 0) release(true);
          turns.usage.writtenBytes += bytes[at]!;
          done(first + at, result);
        },
        failed: (at, error) => {
          if (--open === 0) release(false);
          failed(first + at, error);
        },
        started: start?.resolve,
      },
    });
    return start?.promise;
  };

  try {
    while (end < requests.length) {
      const failure = await turns.run('write', startSlice);
      // Without a leader, each further slice would wait just as long, and hold up the later calls of the stream.
      if (failure !== undefined) throw failure.error;
    }
  } catch (error) {
    for (; end < requests.length; end++) failed(end, error);
  }
}
