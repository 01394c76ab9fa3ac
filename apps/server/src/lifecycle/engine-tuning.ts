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
  '--invocation-count-for-turbofan=600',
] as const;

/** A member is busy if it used this many cores in the last interval. */
const busyCoresMin = 0.25;
const intervalMs = 1000;

/**
 * The growth of a heap between two full collections while a member is busy. With the default of V8, the consensus thread spends 3 %
 * of its time on them. A member that is not busy uses the default, so that its heaps stay small.
 */
const busyGrowthPercent = 300;
/** A member with a lower heap limit, as in a small container, always uses the default. */
const heapLimitBytesMin = 2 * 2 ** 30;

/** Adapts V8 to the load of a member. Call it after the start, because V8 discards the compiled code of Node.js for other flags. */
export function tuneEngine(): void {
  if (!process.versions.v8.startsWith(testedVersion)) return;
  for (const flag of flags) setFlagsFromString(flag);
  if (getHeapStatistics().heap_size_limit >= heapLimitBytesMin) growHeapsWhileBusy();
}

function growHeapsWhileBusy(): void {
  let usedUs = processorUs();
  let wasBusy = false;
  setInterval(() => {
    const beforeUs = usedUs;
    usedUs = processorUs();
    const isBusy = usedUs - beforeUs >= busyCoresMin * intervalMs * 1000;
    if (isBusy !== wasBusy) setFlagsFromString(`--heap-growing-percent=${isBusy ? busyGrowthPercent : 0}`);
    wasBusy = isBusy;
  }, intervalMs).unref();
}

function processorUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}
