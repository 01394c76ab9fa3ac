/** Delays between attempts. */
export interface BackoffOptions {
  /** Maximum delay before the first retry, in milliseconds. Defaults to 20. */
  readonly initialMs: number;
  /** Maximum delay before any retry, in milliseconds. Defaults to 2,000, which is about the duration of an election. */
  readonly maxMs: number;
}

export const backoffDefault: BackoffOptions = { initialMs: 20, maxMs: 2000 };

/**
 * Returns the delay after `failures` failed attempts, in milliseconds. The maximum delay doubles with each failure. The result
 * lies between half of that maximum and the maximum.
 *
 * The random half ensures that clients that failed at the same time do not retry at the same time. The fixed half limits the rate
 * of retries. `random` is in [0, 1).
 */
export function backoffMs(failures: number, options: BackoffOptions, random: number): number {
  const ceiling = Math.min(options.maxMs, options.initialMs * 2 ** Math.min(failures - 1, 30));
  return ceiling * (0.5 + random / 2);
}
