import { cancelled, targetErrorOf } from './failure.ts';

/** Rejects when the signal aborts, although the promise continues. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal, doing: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(targetErrorOf({ code: cancelled }, doing));
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop));
  });
}
