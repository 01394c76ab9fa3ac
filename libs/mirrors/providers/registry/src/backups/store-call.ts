import { setTimeout as delay } from 'node:timers/promises';

import { TargetError } from '@env-cli/outbox';

export interface CallLimits {
  /** Time for one attempt that transfers a whole part. */
  readonly timeoutMs: number;
  /** The delay before each further attempt. */
  readonly retryDelaysMs: readonly number[];
}

/** Two minutes for a part of 8 MiB allow links down to 70 KB/s. */
export const callLimits: CallLimits = { timeoutMs: 120_000, retryDelaysMs: [200, 1_000, 3_000, 10_000] };

/** The share of that time for a call without data, so that a store that hangs is noticed after 15 seconds. */
export const smallCallShare = 1 / 8;

type Call<T> = (signal: AbortSignal) => Promise<T>;

/** Repeats a call after a temporary fault, so that one lost part does not end a large transfer. */
export async function callStore<T>(call: Call<T>, { timeoutMs, retryDelaysMs }: CallLimits, signal: AbortSignal): Promise<T> {
  for (const delayMs of retryDelaysMs) {
    try {
      return await attempt(call, timeoutMs, signal);
    } catch (error) {
      if (!(error instanceof TargetError) || error.class === 'refused' || error.class === 'timed-out') throw error;
    }
    await delay(delayMs, undefined, { signal });
  }
  return attempt(call, timeoutMs, signal);
}

/** Ends in time even if the call ignores its signal, as SDKs do while they look for credentials. */
export async function attempt<T>(call: Call<T>, timeoutMs: number, signal?: AbortSignal): Promise<T> {
  signal?.throwIfAborted();
  const abort = new AbortController();
  const stop = (): void => abort.abort(signal?.reason);
  const problem = `there was no response in ${timeoutMs / 1_000} s. Check the store, the network and the proxy`;
  const timer = setTimeout(() => abort.abort(new TargetError('timed-out', problem)), timeoutMs);
  signal?.addEventListener('abort', stop);
  try {
    return await new Promise<T>((resolve, reject) => {
      abort.signal.addEventListener('abort', () => reject(abort.signal.reason));
      call(abort.signal).then(resolve, reject);
    });
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', stop);
  }
}
