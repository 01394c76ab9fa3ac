import { type CallOptions, EnvCliError } from '@env-cli/client';

import { type Io, printMessage } from './io.ts';
import { oneLine } from './text.ts';

/** A member waits up to 3 s for a silent peer or region. */
const readMsMax = 5_000;

/**
 * Reads facts that only a warning needs. A refusal or a timeout must not fail the verb, so the function then says which `question` it
 * could not answer, and returns null.
 */
export async function readForWarning<T>(
  { io, settings }: { readonly io: Io; readonly settings: { readonly timeoutMs: number } },
  question: string,
  read: (options: CallOptions) => Promise<T>,
): Promise<T | null> {
  try {
    return await read({ timeoutMs: Math.min(settings.timeoutMs, readMsMax) });
  } catch (error) {
    await printWarnings(io, notesOfFailedCheck(question, error));
    return null;
  }
}

/** Without this note, a missing warning would look like a passed check. `question` continues "Could not check". */
export function notesOfFailedCheck(question: string, error: unknown): string[] {
  if (!(error instanceof EnvCliError)) throw error;
  // There is nothing to warn of if the object does not exist, or the cluster is not a region.
  const isAbsent = error.code === 'NOT_FOUND' || error.reason === 'REGION_NOT_READY';
  return isAbsent ? [] : [oneLine(`Could not check ${question}: ${error.message}`)];
}

export async function printWarnings(io: Io, warnings: readonly string[]): Promise<void> {
  for (const warning of warnings) await printMessage(io, warning);
}
