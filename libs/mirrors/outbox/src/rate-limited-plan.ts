import type { Outcome, PlanItem, StepResult } from '@env-cli/mirroring';

import type { KeyWriteLimiter } from './key-write-limiter.ts';

/** A plan without writes that exceed the write rate of their keys. */
export interface RateLimitedPlan {
  readonly items: readonly PlanItem[];
  /** Milliseconds until the first delayed write is possible; null if no write is delayed. */
  readonly waitMs: number | null;
}

/** Removes writes that exceed the write rate of their keys. Deletions wait too, because they follow all writes. */
export function rateLimitedPlan(items: readonly PlanItem[], limiter: KeyWriteLimiter | null): RateLimitedPlan {
  if (limiter === null) return { items, waitMs: null };
  let waitMs: number | null = null;
  const writing = items.map((item) => {
    const keyWaitMs = item.step?.kind === 'write' ? limiter.waitMs(item.key) : 0;
    if (keyWaitMs === 0) return item;
    waitMs = Math.min(waitMs ?? keyWaitMs, keyWaitMs);
    return held(item, tooOften(limiter));
  });
  if (waitMs === null) return { items, waitMs };
  const deleting = 'it is deleted after all other keys are written';
  return { items: writing.map((item) => (item.step?.kind === 'delete' ? held(item, deleting) : item)), waitMs };
}

/** Counts the writes that succeeded or can have succeeded. */
export function countWrites(items: readonly PlanItem[], results: readonly StepResult[], limiter: KeyWriteLimiter | null): void {
  if (limiter === null) return;
  const writes = new Set(items.flatMap(({ key, step }) => (step?.kind === 'write' ? [key] : [])));
  for (const { key, failure } of results) {
    const landed = failure === null || ['timed-out', 'connection-lost', 'in-progress'].includes(failure.class);
    if (landed && writes.has(key)) limiter.written(key);
  }
}

/** The outcome of a delivery with delayed writes: another attempt when the first of them is possible. */
export function rateLimitedOutcome(outcome: Outcome, waitMs: number | null): Outcome {
  if (waitMs === null || outcome.kind === 'stop') return outcome;
  const afterMs = outcome.kind === 'retry' ? Math.min(outcome.afterMs, waitMs) : waitMs;
  return { kind: 'retry', afterMs, status: outcome.status };
}

function held(item: PlanItem, reason: string): PlanItem {
  return { ...item, step: null, hold: { state: 'PENDING', reason, refusals: [], skipped: false } };
}

function tooOften({ rate: { writesBurst, intervalMs } }: KeyWriteLimiter): string {
  return (
    `the key was written ${writesBurst} times without a pause, and can now be written once in ${intervalMs / 1_000} s on average. The newest value is ` +
    'written after that time. To write it earlier, shorten the write interval of the mirror'
  );
}
