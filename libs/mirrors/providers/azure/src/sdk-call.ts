import { once } from 'node:events';

import type { ReadCalls, WriteCalls } from '@env-cli/outbox';

import { targetErrorOf } from './failure.ts';

/** Makes a call that changes nothing. `doing` names the call in error messages. */
export function readCall<T>(calls: ReadCalls, doing: string, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
  return calls.read((signal) => translated(doing, signal, call));
}

/** As {@link readCall}, for calls that can change the target. `meter` is a rate of the target. */
export function writeCall<T>(
  calls: WriteCalls,
  doing: string,
  call: (signal: AbortSignal) => Promise<T>,
  meter = '',
): Promise<T> {
  return calls.write((signal) => translated(doing, signal, call), meter);
}

async function translated<T>(doing: string, signal: AbortSignal, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const listening = new AbortController();
  // The SDK does not pass the signal to the second page of a list, nor to some of its credentials.
  const aborted = once(signal, 'abort', { signal: listening.signal }).then(() => {
    throw new DOMException('the call was aborted', 'AbortError');
  });
  // After the call has ended, no code waits for this promise. It rejects when `listening` stops.
  aborted.catch(() => {});
  try {
    return await Promise.race([call(signal), aborted]);
  } catch (error) {
    throw targetErrorOf(error, doing);
  } finally {
    listening.abort();
  }
}
