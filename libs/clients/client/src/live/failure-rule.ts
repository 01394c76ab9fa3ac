import type { BackoffOptions } from '../connection/backoff.ts';
import { EnvCliError } from '../errors/error.ts';
import { isTransient } from '../watch/watch.ts';

/**
 * Pause after a denied read, in maximum backoff delays: 30 s by default. The cluster does not report a new grant, and each
 * attempt counts as a denial.
 */
export const deniedPauses = 15;

/**
 * Time after which a rejected token of an issuer counts as revoked, in maximum backoff delays: 5 minutes by default. A member also
 * rejects a good token while it lacks a new signing key, or while its clock is behind.
 */
const rejectedPauses = 150;

/** Node.js ends a longer timer at once. */
const timerMsMax = 2 ** 31 - 1;

/** Decides for every follower when a failure withdraws the values, and when the follower tries again. */
export class FailureRule {
  readonly #backoff: BackoffOptions;
  readonly #hasIssuedToken: () => boolean;
  readonly #firstDeniedPauseMs: number;
  /** The first rejection of a token since the last confirmation, on the clock of `performance.now()`. */
  #rejectedAtMs: number | null = null;
  #denials = 0;

  /** `firstDeniedPauseMs` doubles with each denial up to {@link deniedPauses}. */
  constructor(backoff: BackoffOptions, hasIssuedToken: () => boolean, firstDeniedPauseMs: number = Infinity) {
    this.#backoff = backoff;
    this.#hasIssuedToken = hasIssuedToken;
    this.#firstDeniedPauseMs = firstDeniedPauseMs;
  }

  onConfirmed(): void {
    this.#rejectedAtMs = null;
    this.#denials = 0;
  }

  /** Whether the client counts as revoked after this error. */
  withdraws(error: EnvCliError): boolean {
    if (error.reason !== 'TOKEN_REJECTED' || !this.#hasIssuedToken()) return isRevoked(error);
    this.#rejectedAtMs ??= performance.now();
    return performance.now() - this.#rejectedAtMs >= this.#backoff.maxMs * rejectedPauses;
  }

  nextDeniedPauseMs(): number {
    return Math.min(this.#firstDeniedPauseMs * 2 ** this.#denials++, this.#backoff.maxMs * deniedPauses);
  }
}

/** Whether the cluster has refused the client: it lacks the grant, its token was deleted, or its identity is blocked. */
export function isRevoked({ reason }: EnvCliError): boolean {
  return reason === 'ACCESS_DENIED' || reason === 'TOKEN_REJECTED' || reason === 'IDENTITY_BLOCKED';
}

/** Whether the cluster is temporarily not available. */
export function isUnavailable(error: EnvCliError): boolean {
  if (isRevoked(error)) return false;
  return isTransient(error) || error.reason === 'UNREACHABLE' || error.reason === 'TOKEN_UNAVAILABLE';
}

/** Any other error is a bug of the client. */
export function asError(error: unknown): EnvCliError {
  if (error instanceof EnvCliError) return error;
  return new EnvCliError({ reason: 'INTERNAL', message: 'the client has a bug', cause: error });
}

/** Resolves early if the signal aborts. */
export function pause(durationMs: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, Math.min(durationMs, timerMsMax));
    signal.addEventListener('abort', end);
    if (signal.aborted) end();
  });
}
