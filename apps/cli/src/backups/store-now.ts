import type { Client, StoredBackup } from '@env-cli/client';

import { CliError, exitCodes, refusedError } from '../errors/cli-error.ts';
import { type Invocation, withClient } from '../invocation.ts';
import { printAsData } from '../output/data-output.ts';
import { printMessage } from '../output/io.ts';
import { formatSize, oneLine } from '../output/text.ts';

/** `env-cli backup --now`. */
export async function storeNow(
  invocation: Invocation,
  { timeout, overrule = false }: { readonly timeout?: string; readonly overrule?: boolean },
): Promise<void> {
  const limit = timeout === undefined ? {} : { timeoutMs: invocation.settings.timeoutMs };
  const backups = await withClient(invocation, (client) => storeBackups(client, { ...limit, overrule }));
  if (!(await printAsData(invocation, backups))) await printStored(invocation, backups);
  refuseFailures(backups);
}

/** Returns the result at each destination. Throws an error with the next step if the leader has tried none. */
export async function storeBackups(
  { cluster }: Client,
  options: { readonly timeoutMs?: number; readonly overrule?: boolean } = {},
): Promise<readonly StoredBackup[]> {
  // Otherwise the call would wait for a leader as long as for a large upload.
  if ((await cluster.status()).leaderId === null)
    throw new CliError(exitCodes.unavailable, "there is no leader, so no backup was stored. Run 'env-cli doctor'");
  return (await cluster.storeBackup(options)).backups;
}

export async function printStored({ io }: Invocation, backups: readonly StoredBackup[]): Promise<void> {
  for (const backup of backups)
    if (backup.outcome === 'stored')
      await printMessage(
        io,
        `The leader stored revision ${backup.revision} (${formatSize(backup.sizeBytes)}) in ${oneLine(backup.location)}`,
      );
}

export function refuseFailures(backups: readonly StoredBackup[]): void {
  const failures = backups
    .filter((backup) => backup.outcome === 'failed')
    .map(({ destination, problem }) =>
      oneLine(`no backup was stored in ${destination}: ${problem.replace(`${destination}: `, '')}`),
    );
  if (failures.length > 0) throw refusedError(`${failures.join('\n')}\nCorrect the cause, and run 'env-cli backup --now'`);
}
