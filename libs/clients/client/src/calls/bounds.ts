import { EnvCliError } from '../errors/error.ts';

/** The limits of a call: its deadline and the signal that cancels it. */
export interface Bounds {
  /** Receives each temporary refusal of a pipelined call. */
  readonly onRetry?: (refusal: EnvCliError) => void;
  /** Deadline on the clock of `performance.now()`. Infinity: none. */
  readonly deadlineMs: number;
  /** The timeout in milliseconds, for error messages. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** The span in which the application started the call, or empty. It is read once, because attempts run in other contexts. */
  readonly traceparent: string;
}

/** Maximum delay of a Node.js timer in milliseconds: about 24 days. */
const timerMsMax = 2 ** 31 - 1;

/** Creates bounds that start now. */
export function boundsFrom(timeoutMs: number, signal: AbortSignal | undefined, traceparent = ''): Bounds {
  if (Number.isNaN(timeoutMs) || timeoutMs <= 0) {
    throw new EnvCliError({
      reason: 'INVALID_FIELD',
      message: `\`timeoutMs\` must be greater than 0, not ${timeoutMs}`,
      next: 'Omit `timeoutMs` for the default, or set Infinity for no limit.',
    });
  }
  return { deadlineMs: performance.now() + timeoutMs, timeoutMs, signal, traceparent };
}

/** Whether the deadline has passed or the signal was aborted. */
export function isExpired(bounds: Bounds): boolean {
  return bounds.signal?.aborted === true || performance.now() >= bounds.deadlineMs;
}

/** Calls `callback` once, when the bounds expire. Returns a function that cancels this. */
export function onExpired(bounds: Bounds, callback: () => void): () => void {
  const { signal } = bounds;
  if (signal?.aborted === true) {
    callback();
    return () => undefined;
  }
  const leftMs = bounds.deadlineMs - performance.now();
  const unbind = (): void => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', end);
  };
  const end = (): void => {
    unbind();
    callback();
  };
  const timer = leftMs > timerMsMax ? undefined : setTimeout(end, Math.max(0, leftMs));
  signal?.addEventListener('abort', end, { once: true });
  return unbind;
}

/**
 * Returns the result of `work`, or rejects with `failure()` if the bounds expire first. A later result or error of `work` is
 * ignored.
 */
export function within<T>(bounds: Bounds, work: Promise<T>, failure: () => EnvCliError): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const unbind = onExpired(bounds, () => reject(failure()));
    const settle = <V>(how: (value: V) => void) => {
      return (value: V): void => {
        unbind();
        how(value);
      };
    };
    work.then(settle(resolve), settle(reject));
  });
}

/** Returns the error of a call whose bounds expired. `last` is the error of its last attempt. */
export function expiredError(bounds: Bounds, last: EnvCliError | null, outcomeUnknown: boolean): EnvCliError {
  const cause = last ?? undefined;
  if (bounds.signal?.aborted === true) {
    return new EnvCliError({
      reason: 'CANCELLED',
      message: outcomeUnknown ? 'the call was cancelled; the write may have been executed' : 'the call was cancelled',
      outcomeUnknown,
      cause: cause ?? bounds.signal.reason,
    });
  }
  const allowed = `${bounds.timeoutMs / 1000} s`;
  if (outcomeUnknown) {
    const message = `no response to the write within ${allowed}; the write may have been executed`;
    return new EnvCliError({ reason: 'OUTCOME_UNKNOWN', message, outcomeUnknown, cause });
  }
  if (last === null) return new EnvCliError({ reason: 'DEADLINE_EXCEEDED', message: `no response within ${allowed}` });
  const { reason, code, details, next } = last;
  return new EnvCliError({ reason, code, details, next, message: `${last.message} (tried for ${allowed})`, cause });
}
