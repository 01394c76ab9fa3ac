export interface Call {
  readonly startMs: number;
  readonly endMs: number;
  /** The reason of the error, or null for a success. */
  readonly failure: string | null;
}

/** A call that takes longer counts as time without service, even if it succeeds. */
const slowMs = 500;

/** The time during which at least one slow or failed call was waiting. */
export function msWithoutService(calls: readonly Call[]): number {
  const bad = calls.filter(({ startMs, endMs, failure }) => failure !== null || endMs - startMs > slowMs);
  let [sumMs, coveredMs] = [0, 0];
  for (const { startMs, endMs } of bad.toSorted((a, b) => a.startMs - b.startMs)) {
    sumMs += Math.max(0, endMs - Math.max(startMs, coveredMs));
    coveredMs = Math.max(coveredMs, endMs);
  }
  return sumMs;
}

export function summaryOf(calls: readonly Call[]): string {
  const failures = calls.flatMap(({ failure }) => failure ?? []);
  const reasons = failures.length === 0 ? '' : ` (${[...new Set(failures)].join(', ')})`;
  const longestMs = calls.reduce((most, { startMs, endMs }) => Math.max(most, endMs - startMs), 0);
  const [longest, without] = [longestMs, msWithoutService(calls)].map((ms) => (ms / 1000).toFixed(1));
  return `${calls.length} calls, ${failures.length} failed${reasons}, the longest took ${longest} s, ${without} s without service`;
}
