import { type DeliveryStatus, type MirrorDefinition, statusOfAll } from '@env-cli/mirroring';

import type { DeliveryContext } from './job.ts';
import type { ScanFailure } from './scan.ts';
import type { HangingCall } from './target-calls.ts';

/** The state of the scans of a mirror. */
export interface ScanStatus {
  /** Number of delivered environments whose comparison or repair needs another attempt. */
  readonly repairingCount: number;
  /** Number of environments whose last attempt failed, and that get another one. */
  readonly retryingCount: number;
  readonly failure: ScanFailure | null;
  /** Milliseconds since the start of the worker, if it has compared the whole target and nothing has failed since. */
  readonly observedMs: number | null;
}

/** The status of an environment that only the mirror worker knows. */
export interface LiveStatus {
  readonly status: DeliveryStatus;
  /** Number of failed attempts since the last successful one. */
  readonly attempts: number;
  /** Milliseconds until the next attempt. 0 if it is running or can start, and null if none is planned. */
  readonly nextAttemptInMs: number | null;
  /** Milliseconds since the start of a call that hangs. Absent if no call hangs. */
  readonly hangsForMs?: number;
}

export const givingWay: LiveStatus = {
  status: statusOfAll('PENDING', 'mirrors give way to the writes of clients, so the delivery takes longer'),
  attempts: 0,
  nextAttemptInMs: null,
};

/** A call that hangs can still succeed. No other delivery of the environment starts before it ends. */
export function hangingStatus(
  { mirror, provider }: DeliveryContext,
  { kind, forMs, attempt }: HangingCall,
  failedCount: number,
): LiveStatus {
  const reason =
    `a ${kind} call to ${mirror.definition.targetKey} hangs. Its time limit is ${provider.limits.callMsMax} ms, and it started ` +
    `${Math.round(forMs / 1_000)} s ago. The delivery continues when the call ends. Check whether the target responds`;
  return {
    status: statusOfAll('TARGET_ERROR', reason),
    attempts: Math.max(attempt, failedCount),
    nextAttemptInMs: 0,
    hangsForMs: forMs,
  };
}

/** The status of a pending environment after a failure. Clients take an error without a next attempt for a dead letter. */
export function pendingAfter(
  failure: DeliveryStatus,
  attempts: number,
  { paused }: Pick<MirrorDefinition, 'paused'>,
): LiveStatus {
  if (paused) return { status: statusOfAll('PENDING', failure.reason), attempts, nextAttemptInMs: null };
  return { status: failure, attempts, nextAttemptInMs: 0 };
}
