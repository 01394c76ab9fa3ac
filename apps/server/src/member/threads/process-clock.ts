/**
 * Returns the time on the monotonic clock of the process in milliseconds. It is the same on all threads. (`performance.now()`
 * counts from the start of each thread.)
 */
export function processMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1e3 + nanoseconds / 1e6;
}

const offsetSamples = 5;

/** The difference between two clocks. A pause of the thread between the two readings makes it too small, so the largest sample counts. */
export function offsetBetween(firstMs: () => number, secondMs: () => number): number {
  return Math.max(...Array.from({ length: offsetSamples }, () => firstMs() - secondMs()));
}

/** The difference between {@link processMs} and `performance.now()` on this thread. */
export const processMsOffset = offsetBetween(processMs, () => performance.now());
