import { setTimeout as pause } from 'node:timers/promises';

import type { LocalFederation } from '../regions/federation.ts';

export const regionLineNames = ['convergence', 'calls', 'move', 'backlog', 'fill', 'merge', 'capacity', 'site'] as const;

export type RegionLineName = (typeof regionLineNames)[number];

export interface RegionSizes {
  /** Replaces the duration of each line. */
  readonly durationMs: number | null;
}

export type RegionRow = readonly [figure: string, measured: string, goal: string];

const tickMs = 5;
/** A call that is due while this many wait is not sent. */
const waitingMax = 8_192;

export interface Offered {
  readonly offered: number;
  readonly succeeded: number;
}

/** Starts calls at a fixed rate, however long they take. Returns after `over` has aborted and all calls have ended. */
export async function offer(perSecond: number, over: AbortSignal, call: (index: number) => Promise<unknown>): Promise<Offered> {
  const waiting = new Set<Promise<unknown>>();
  const counts = { offered: 0, succeeded: 0 };
  for (const startMs = performance.now(); !over.aborted;) {
    await pause(tickMs);
    for (const due = ((performance.now() - startMs) * perSecond) / 1000; counts.offered < due; counts.offered++) {
      if (waiting.size >= waitingMax) continue;
      const done: Promise<unknown> = call(counts.offered)
        .then(
          () => counts.succeeded++,
          () => undefined,
        )
        .finally(() => waiting.delete(done));
      waiting.add(done);
    }
  }
  await Promise.all(waiting);
  return counts;
}

/** Creates a placement with copies in all regions, and waits for them. */
export async function place(federation: LocalFederation, prefix: string, home: string, waitMsMax?: number): Promise<void> {
  await federation.client(home).regions.setPlacement(prefix);
  await federation.settled(prefix, home, waitMsMax);
}
