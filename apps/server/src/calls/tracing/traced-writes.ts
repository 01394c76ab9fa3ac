import { LRUCache } from 'lru-cache';

import type { SpanIds } from './span.ts';

/** Numbers of environments, and of writes for each, whose deliveries can join a trace. */
const environmentsMax = 1_000;
const writesMax = 16;
/** A later delivery has another cause, such as a new mirror, or its trace is no longer of interest. */
export const tracedWriteMsMax = 15 * 60_000;

interface TracedWrite {
  readonly call: SpanIds;
  readonly revision: number;
  readonly atMs: number;
  /** Ids of the mirrors that have finished with this write. */
  readonly finished: Set<number>;
}

interface Change {
  readonly namespace: string;
  readonly environment: string;
  readonly revision: number;
}

/** The newest sampled writes. The log contains no trace ids, so only this memory connects a delivery with its cause. */
export class TracedWrites {
  readonly #writes = new LRUCache<string, readonly TracedWrite[]>({ max: environmentsMax });

  add(change: Change, call: SpanIds, nowMs: number): void {
    const key = keyOf(change);
    const earlier = this.#writes.get(key)?.slice(1 - writesMax) ?? [];
    this.#writes.set(key, [...earlier, { call, revision: change.revision, atMs: nowMs, finished: new Set() }]);
  }

  /** The calls whose changes an attempt contains. After a final attempt, they are not returned again for this mirror. */
  causesOf(attempt: Change & { readonly mirrorId: number; readonly isFinal: boolean }, nowMs: number): SpanIds[] {
    const writes = (this.#writes.get(keyOf(attempt)) ?? []).filter(
      ({ revision, atMs, finished }) =>
        revision <= attempt.revision && nowMs - atMs <= tracedWriteMsMax && !finished.has(attempt.mirrorId),
    );
    if (attempt.isFinal) for (const { finished } of writes) finished.add(attempt.mirrorId);
    return writes.map(({ call }) => call);
  }
}

function keyOf({ namespace, environment }: Change): string {
  return `${namespace}\0${environment}`;
}
