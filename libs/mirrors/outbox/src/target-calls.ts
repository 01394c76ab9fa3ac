import { isOutage } from '@env-cli/mirroring';
import { assert, BrokenInvariant } from '@env-cli/support';

import { HourlyCount } from './hourly-count.ts';
import type { StopSignal } from './stop-signal.ts';
import type { RateLimiter } from './rate-limiter.ts';
import type { Host } from './ports.ts';
import { TargetError, type TargetLimits, type WriteCalls } from './provider.ts';

/** A delivery was aborted because the term, the mirror or the process ended. This is not a failure and is not reported. */
export class DeliveryAborted extends Error {
  override readonly name = 'DeliveryEnded';
}

/** A call that is still running after its time limit and its abort signal. */
export interface HangingCall {
  readonly kind: 'read' | 'write';
  /** Time since the start of the call. */
  readonly forMs: number;
  /** The number of the delivery attempt; 0 if the call does not belong to one. */
  readonly attempt: number;
}

/** The number of calls to a target in a time. */
export interface CallUsage {
  readonly calls: number;
  readonly measuredMs: number;
  /** Average duration of a completed call; null if there was none. */
  readonly callMs: number | null;
  /** Calls of the last hour that have ended. */
  readonly recentCalls: number;
  /** Calls of the last hour that failed. Conflicts with other programs do not count. */
  readonly recentFailures: number;
  /** The free share of the rate limit with the fewest free calls, from 0 to 1. Mirrors with the same quota share it. */
  readonly freeQuotaShare: number;
}

/** A running call. `environment` is null if it does not belong to an environment. */
interface CallInProgress {
  readonly kind: 'read' | 'write';
  readonly environment: string | null;
  readonly attempt: number;
  readonly begunMs: number;
  readonly interrupt: () => void;
}

type CallOrigin = Pick<CallInProgress, 'kind' | 'environment' | 'attempt'>;

/** A read was ended in order to make it again. */
class InterruptedRead extends Error {
  override readonly name = 'InterruptedRead';
}

/** Makes all calls to one target. It applies rate limits and time limits, and makes no more calls after the end of the term. */
export class TargetCalls implements WriteCalls {
  readonly #limits: TargetLimits;
  readonly #rateLimiters: ReadonlyMap<string, RateLimiter>;
  readonly #host: Host;
  readonly #stopSignal: StopSignal;
  readonly #callsInProgress = new Set<CallInProgress>();
  readonly #createdMs: number;
  readonly #successListeners = new Set<() => void>();
  #callCount = 0;
  /** The total duration of completed calls in milliseconds. */
  #callsMs = 0;
  #completed = 0;
  readonly #recentCalls: HourlyCount;
  readonly #recentFailures: HourlyCount;

  constructor(limits: TargetLimits, rateLimiters: ReadonlyMap<string, RateLimiter>, host: Host, stopSignal: StopSignal) {
    this.#limits = limits;
    this.#rateLimiters = rateLimiters;
    this.#host = host;
    this.#stopSignal = stopSignal;
    this.#createdMs = host.nowMs();
    this.#recentCalls = new HourlyCount(host);
    this.#recentFailures = new HourlyCount(host);
  }

  read<T>(call: (signal: AbortSignal) => Promise<T>, meter = ''): Promise<T> {
    return this.#read(() => this.#call(call, meter, { kind: 'read', environment: null, attempt: 0 }), false);
  }

  write<T>(call: (signal: AbortSignal) => Promise<T>, meter = ''): Promise<T> {
    return this.#call(call, meter, { kind: 'write', environment: null, attempt: 0 });
  }

  /** Calls for one delivery attempt, so that a call that hangs can be assigned to its environment. `counts` has their numbers by meter. */
  forAttempt(environment: string, attempt: number): WriteCalls & { readonly counts: ReadonlyMap<string, number> } {
    const counts = new Map<string, number>();
    const counted = (meter: string): string => {
      counts.set(meter, (counts.get(meter) ?? 0) + 1);
      return meter;
    };
    let hasResponded = false;
    return {
      counts,
      read: async (call, meter = '') => {
        const once = () => this.#call(call, counted(meter), { kind: 'read', environment, attempt });
        const result = await this.#read(once, hasResponded);
        hasResponded = true;
        return result;
      },
      write: (call, meter = '') => this.#call(call, counted(meter), { kind: 'write', environment, attempt }),
    };
  }

  /**
   * Ends the pauses that the target has requested, and starts the running reads of one environment or of all (null) again. A write keeps its time
   * limit, because it could otherwise replace a later one.
   */
  retry(environment: string | null): void {
    for (const rateLimiter of this.#rateLimiters.values()) rateLimiter.resume();
    for (const call of this.#callsInProgress)
      if (call.kind === 'read' && (environment === null || call.environment === null || call.environment === environment))
        call.interrupt();
  }

  /**
   * The oldest call that exceeded its time limit and is still running, for this environment or for none. Null if there is none.
   */
  hanging(environment: string): HangingCall | null {
    const nowMs = this.#host.nowMs();
    // The set is sorted by the start of the calls.
    for (const call of this.#callsInProgress) {
      const forMs = nowMs - call.begunMs;
      if (forMs <= this.#limits.callMsMax) return null;
      if (call.environment === environment || call.environment === null) return { ...call, forMs };
    }
    return null;
  }

  /** Calls `listener` after each successful call. Returns a function that removes it. */
  onSuccess(listener: () => void): () => void {
    this.#successListeners.add(listener);
    return () => void this.#successListeners.delete(listener);
  }

  /** The number of calls, and the time in which they were made. */
  get usage(): CallUsage {
    const callMs = this.#completed === 0 ? null : this.#callsMs / this.#completed;
    return {
      calls: this.#callCount,
      measuredMs: this.#host.nowMs() - this.#createdMs,
      callMs,
      recentCalls: this.#recentCalls.total,
      recentFailures: this.#recentFailures.total,
      freeQuotaShare: Math.min(...[...this.#rateLimiters.values()].map(({ freeShare }) => freeShare)),
    };
  }

  /** Number of calls that exceeded their time limit and are still running. */
  get hangingCount(): number {
    const nowMs = this.#host.nowMs();
    let count = 0;
    for (const { begunMs } of this.#callsInProgress) if (nowMs - begunMs > this.#limits.callMsMax) count++;
    return count;
  }

  /**
   * Repeats a lost read once. A delivery needs several reads in a row, so it would never end if each loss started it again. A target that has
   * not responded to the attempt is probably down, and gets no second call unless the connection was lost.
   */
  async #read<T>(once: () => Promise<T>, hasResponded: boolean): Promise<T> {
    for (let isRepeated = false; ;) {
      try {
        return await once();
      } catch (error) {
        if (error instanceof InterruptedRead) continue;
        if (isRepeated || !isLostCall(error) || !(hasResponded || error.class === 'connection-lost')) throw error;
        isRepeated = true;
      }
    }
  }

  async #call<T>(call: (signal: AbortSignal) => Promise<T>, meter: string, about: CallOrigin): Promise<T> {
    const rateLimiter = this.#rateLimiters.get(meter);
    assert(rateLimiter !== undefined, 'the target has a rate limiter for the call');
    await rateLimiter.acquire(this.#stopSignal);
    if (this.#stopSignal.stopped) throw new DeliveryAborted('the delivery was aborted before the call');
    const limit = new AbortController();
    const unsubscribe = this.#stopSignal.onStop(() => limit.abort());
    let late = false;
    const cancel = this.#host.after(this.#limits.callMsMax, () => {
      late = true;
      limit.abort();
    });
    let isInterrupted = false;
    const interrupt = (): void => {
      isInterrupted = true;
      limit.abort();
    };
    const callInProgress: CallInProgress = { ...about, begunMs: this.#host.nowMs(), interrupt };
    this.#callsInProgress.add(callInProgress);
    this.#callCount++;
    try {
      // The time limit does not end the wait for the call. A call that ignores its signal can still succeed, and a second call
      // must not run at the same time.
      const result = await call(limit.signal);
      rateLimiter.succeeded();
      for (const listener of this.#successListeners) listener();
      return result;
    } catch (error) {
      if (isInterrupted && !(error instanceof BrokenInvariant)) throw new InterruptedRead();
      const failure = this.#failureOf(error, late, rateLimiter);
      if (isFailureOfTarget(failure)) this.#recentFailures.add();
      throw failure;
    } finally {
      this.#callsInProgress.delete(callInProgress);
      this.#callsMs += this.#host.nowMs() - callInProgress.begunMs;
      this.#completed++;
      this.#recentCalls.add();
      cancel();
      unsubscribe();
    }
  }

  #failureOf(error: unknown, late: boolean, rateLimiter: RateLimiter): unknown {
    if (error instanceof BrokenInvariant) return error;
    if (this.#stopSignal.stopped) return new DeliveryAborted('the delivery was aborted during the call');
    if (late) return new TargetError('timed-out', `the target did not respond within ${this.#limits.callMsMax} ms`);
    if (!(error instanceof TargetError)) return new TargetError('internal', `the provider failed: ${nameOf(error)}`);
    if (error.class === 'throttled') rateLimiter.throttled(error.retryAfterMs ?? 0);
    return error;
  }
}

/** Whether the target did not do what the call asked for. A conflict, or an operation in progress, is a normal result. */
function isFailureOfTarget(error: unknown): boolean {
  return error instanceof TargetError && error.class !== 'conflict' && error.class !== 'in-progress';
}

/** Whether a call has no result, and the target has not asked for a pause. */
export function isLostCall(error: unknown): error is TargetError {
  return error instanceof TargetError && isOutage(error) && !error.retryAfterMs;
}

/** The message of a failed call, or the name of any other error. */
export function problemOfError(error: unknown): string {
  return error instanceof TargetError ? error.message : nameOf(error);
}

/** Names an unexpected error without its message, because the message could contain a value. */
export function nameOf(error: unknown): string {
  if (typeof error !== 'object' || error === null) return typeof error;
  const name = 'name' in error && typeof error.name === 'string' ? error.name : 'an error without a name';
  return 'code' in error && typeof error.code === 'string' ? `${name} (${error.code})` : name;
}
