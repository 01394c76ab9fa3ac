import { getHeapStatistics, setFlagsFromString } from 'node:v8';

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

/** A member is busy if it uses this many cores. With few writes, a larger heap would fill with garbage for an hour and save nothing. */
const busyCoresMin = { manyWrites: 0.25, fewWrites: 0.75 } as const;
const manyWritesPerSecondMin = 100;
const intervalMs = 1000;

/**
 * The growth of a heap between two full collections while a member is busy. With the default of V8, the consensus thread spends 3 %
 * of its time on them. A member that is not busy uses the default, so that its heaps stay small.
 */
const busyGrowthPercent = 300;
/** A member with a lower heap limit, as in a small container, always uses the default. */
const heapLimitBytesMin = 2 * 2 ** 30;

/** The load of a member in the last interval. */
export interface Load {
  readonly cores: number;
  readonly writesPerSecond: number;
}

/** The flags of V8 that depend on the load. */
export function flagsOfLoad({ cores, writesPerSecond }: Load, heapLimitBytes: number): readonly string[] {
  const calls = Math.min(optimizeCallsMax, Math.max(optimizeCallsMin, Math.round(writesPerSecond)));
  const isBusy = cores >= busyCoresMin[writesPerSecond >= manyWritesPerSecondMin ? 'manyWrites' : 'fewWrites'];
  const growthPercent = isBusy && heapLimitBytes >= heapLimitBytesMin ? busyGrowthPercent : 0;
  return [`--invocation-count-for-turbofan=${calls}`, `--heap-growing-percent=${growthPercent}`];
}

/**
 * Adapts V8 to the load of a member. Call it after the start, because V8 discards the compiled code of Node.js for other flags.
 * `revision` returns the newest applied revision.
 */
export function tuneEngine(revision: () => number): void {
  if (!process.versions.v8.startsWith(testedVersion)) return;
  for (const flag of flags) setFlagsFromString(flag);
  const heapLimitBytes = getHeapStatistics().heap_size_limit;
  const sample = () => ({ usedUs: processorUs(), revision: revision() });
  let last = sample();
  let current: readonly string[] = [];
  const adapt = (): void => {
    const before = last;
    last = sample();
    const cores = (last.usedUs - before.usedUs) / (intervalMs * 1000);
    const wanted = flagsOfLoad(
      { cores, writesPerSecond: ((last.revision - before.revision) * 1000) / intervalMs },
      heapLimitBytes,
    );
    for (const flag of wanted) if (!current.includes(flag)) setFlagsFromString(flag);
    current = wanted;
  };
  adapt();
  setInterval(adapt, intervalMs).unref();
}

function processorUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}
