import type { ReadCalls, WriteCalls } from '@env-cli/outbox';

import { targetErrorOf } from './failure.ts';

/** Makes a call that changes nothing. `doing` names the call in error messages. */
export function readCall<T>(
  meter: string,
  calls: ReadCalls,
  doing: string,
  call: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return calls.read((signal) => translated(doing, () => call(signal)), meter);
}

/** As {@link readCall}, for calls that can change the target. */
export function writeCall<T>(
  meter: string,
  calls: WriteCalls,
  doing: string,
  call: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return calls.write((signal) => translated(doing, () => call(signal)), meter);
}

async function translated<T>(doing: string, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    throw targetErrorOf(error, doing);
  }
}
