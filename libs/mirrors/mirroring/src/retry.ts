/**
 * The classes of failed calls:
 *
 * - `throttled`: the target asked for fewer calls.
 * - `unavailable`: the target has a temporary fault, such as a 5xx response, a full disk or too many open files.
 * - `timed-out`: there was no response in time. The call can have succeeded.
 * - `connection-lost`: there was no connection, or it was lost before the response. The call can have succeeded.
 * - `conflict`: the target no longer holds the content that the call replaces. The mirror worker must read and plan again.
 * - `refused`: the target refused the call, for example because of permissions or size.
 * - `in-progress`: not a failure. The target accepted the content and is still applying it, as during a rollout. The mirror worker looks again
 *   after `retryAfterMs`, as often as necessary.
 * - `internal`: a fault in env-cli.
 */
export type FailureClass =
  'throttled' | 'unavailable' | 'timed-out' | 'connection-lost' | 'conflict' | 'refused' | 'in-progress' | 'internal';

export interface Failure {
  readonly class: FailureClass;
  /** The problem and the place where it occurred, without any value. */
  readonly message: string;
  /** The delay that the target requested (`Retry-After`), in milliseconds; null if it requested none. */
  readonly retryAfterMs: number | null;
  /** The permission that the target denied, in the words of its vendor. */
  readonly permission?: string;
}

const retried = {
  throttled: true,
  unavailable: true,
  'timed-out': true,
  'connection-lost': true,
  conflict: true,
  refused: false,
  'in-progress': true,
  internal: false,
} as const satisfies Record<FailureClass, boolean>;

/** Whether another attempt can succeed. */
export function isRetried(failure: Failure): boolean {
  return retried[failure.class];
}

/** Whether the target could not be reached, or had a fault of its own. The call can have succeeded. */
export function isOutage({ class: failureClass }: Pick<Failure, 'class'>): boolean {
  return failureClass === 'unavailable' || failureClass === 'timed-out' || failureClass === 'connection-lost';
}

/** The rules for repeated attempts. */
export interface RetryPolicy {
  /**
   * Maximum number of attempts without progress at one revision of one environment. Then the environment becomes a dead letter. Defaults to 32.
   */
  readonly attemptsMax: number;
  /** Maximum delay before the second attempt. It doubles with each further attempt. Defaults to 500 ms. */
  readonly waitBaseMs: number;
  /** Maximum delay between two attempts. Defaults to 30,000, so 32 attempts take about 7 minutes on average. */
  readonly waitMaxMs: number;
  /** Maximum delay that a target can request. Longer requests are shortened. Defaults to 3,600,000 (1 hour). */
  readonly retryAfterMaxMs: number;
}

export const defaultRetryPolicy: RetryPolicy = {
  attemptsMax: 32,
  waitBaseMs: 500,
  waitMaxMs: 30_000,
  retryAfterMaxMs: 3_600_000,
};

/**
 * The delay before the next attempt, in milliseconds. It has full jitter, drawn from [0, min(waitMaxMs, waitBaseMs × 2^(attempts
 * − 1))), so that deliveries that failed together are not repeated together. A delay that the target requested is added to it.
 * `attempts` starts at 1, and `random` is in [0, 1).
 */
export function waitBeforeRetry(policy: RetryPolicy, attempts: number, failures: readonly Failure[], random: number): number {
  const requestedMs = failures.reduce((longest, failure) => Math.max(longest, failure.retryAfterMs ?? 0), 0);
  const longest = Math.min(policy.waitMaxMs, policy.waitBaseMs * 2 ** Math.min(attempts - 1, 30));
  return Math.min(requestedMs, policy.retryAfterMaxMs) + Math.floor(random * longest);
}
