import { type CallOptions, EnvCliError } from '@env-cli/client';

import type { Invocation } from '../invocation.ts';
import { type Io, printMessage } from './io.ts';

/** The status of a federation waits 2 s for a silent region. */
const readMsMax = 5_000;

/** Reads facts that only a warning needs. Returns null after a refusal or a timeout, because neither may fail the verb. */
export async function readForWarning<T>({ settings }: Invocation, read: (options: CallOptions) => Promise<T>): Promise<T | null> {
  try {
    return await read({ timeoutMs: Math.min(settings.timeoutMs, readMsMax) });
  } catch (error) {
    if (error instanceof EnvCliError) return null;
    throw error;
  }
}

export async function printWarnings(io: Io, warnings: readonly string[]): Promise<void> {
  for (const warning of warnings) await printMessage(io, warning);
}
