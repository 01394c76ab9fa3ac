import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';

/** The version of V8 in Node.js 24. Flags are not a stable interface, so other versions keep their defaults. */
const testedVersion = '13.6.';

/** Each flag changes only a decision that V8 makes again and again at run time. Other flags are not safe after the start. */
const flags = [
  // Calls that wait for the disk look long-lived. V8 would create all later ones in the old generation, and need full collections.
  '--no-allocation-site-pretenuring',
  // The threads of a member need the cores more than a collection of a few milliseconds does.
  '--no-parallel-scavenge',
  // The buffers of entries would otherwise count towards the limit of a small heap, and cause three full collections a second.
  '--external-memory-accounted-in-global-limit',
  // Most members get few calls per second, and would run unoptimized code for minutes.
  '--invocation-count-for-maglev=100',
] as const;

/**
 * Limits for the number of calls after which V8 optimizes a function. Between them, the number equals the writes per second.
 * With many writes, most functions run once for each batch. Their early compilation takes up to a tenth of the processor time.
 */
const optimizeCallsMin = 600;
const optimizeCallsMax = 12_000;

/**
 * A member is busy if it has had many writes for seconds, or much work on its API thread. A backup or a short catch-up must not count:
 * a heap keeps its limit until the next full collection, so that a quiet member would fill it with garbage for an hour.
 */
const busyWriteCoresMin = 0.25;
const manyWritesPerSecondMin = 100;
const busyApiCoresMin = 0.5;
/** The weight of the last interval in the moving average of the load. */
const lastIntervalWeight = 0.2;
const intervalMs = 1000;

/**
 * The growth of a heap between two full collections while a member is busy. With the default of V8, the consensus thread spends 3 %
 * of its time on them. A member that is not busy uses the default, so that its heaps stay small.
 */
const busyGrowthPercent = 300;
/** A member with a lower heap limit, as in a small container, always uses the default. */
const heapLimitBytesMin = 2 * 2 ** 30;

/** V8 doubles the young generation again and again, also under a light load. From this size, only that of a busy member grows. */
const quietYoungBytesMax = 24 * 2 ** 20;

/** The heap of the API thread. */
export interface Heap {
  readonly limitBytes: number;
  readonly youngBytes: number;
}

/** The load of a member in an interval. `cores` is the use of all threads. */
export interface Load {
  readonly cores: number;
  readonly apiCores: number;
  readonly writesPerSecond: number;
}

export const noLoad: Load = { cores: 0, apiCores: 0, writesPerSecond: 0 };

/** Adds the last interval to the moving average. */
export function averageOf(average: Load, last: Load): Load {
  return combine(average, last, (before, now) => before + (now - before) * lastIntervalWeight);
}

/** The flags of V8 that depend on the load. */
export function flagsOfLoad(last: Load, average: Load, { limitBytes, youngBytes }: Heap): readonly string[] {
  const calls = Math.min(optimizeCallsMax, Math.max(optimizeCallsMin, Math.round(last.writesPerSecond)));
  const hasManyWrites = average.writesPerSecond >= manyWritesPerSecondMin && average.cores >= busyWriteCoresMin;
  const isBusy = hasManyWrites || average.apiCores >= busyApiCoresMin;
  const growthPercent = isBusy && limitBytes >= heapLimitBytesMin ? busyGrowthPercent : 0;
  return [
    `--invocation-count-for-turbofan=${calls}`,
    `--heap-growing-percent=${growthPercent}`,
    `--semi-space-growth-factor=${isBusy || youngBytes < quietYoungBytesMax ? 2 : 1}`,
  ];
}

/**
 * Adapts V8 to the load of a member. Call it after the start, because V8 discards the compiled code of Node.js for other flags.
 * `revision` returns the newest applied revision.
 */
export function tuneEngine(revision: () => number): void {
  if (!process.versions.v8.startsWith(testedVersion)) return;
  for (const flag of flags) setFlagsFromString(flag);
  const limitBytes = getHeapStatistics().heap_size_limit;
  // These are totals since the start. Their growth per second is the load.
  const readTotals = (): Load => ({
    cores: secondsOf(process.cpuUsage()),
    apiCores: secondsOf(process.threadCpuUsage()),
    writesPerSecond: revision(),
  });
  let [totals, average] = [readTotals(), noLoad];
  let current: readonly string[] = [];
  const adapt = (): void => {
    const earlier = totals;
    totals = readTotals();
    const last = combine(earlier, totals, (before, now) => ((now - before) * 1000) / intervalMs);
    average = averageOf(average, last);
    const youngBytes = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0;
    const wanted = flagsOfLoad(last, average, { limitBytes, youngBytes });
    for (const flag of wanted) if (!current.includes(flag)) setFlagsFromString(flag);
    current = wanted;
  };
  adapt();
  setInterval(adapt, intervalMs).unref();
}

function combine(before: Load, now: Load, join: (before: number, now: number) => number): Load {
  return {
    cores: join(before.cores, now.cores),
    apiCores: join(before.apiCores, now.apiCores),
    writesPerSecond: join(before.writesPerSecond, now.writesPerSecond),
  };
}

function secondsOf({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1e6;
}
