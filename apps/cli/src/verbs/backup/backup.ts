import { type Backup, type Client, EnvCliError } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { similarWord } from '../../arguments/similar-word.ts';
import { createFile } from '../../backups/new-file.ts';
import { storeNow } from '../../backups/store-now.ts';
import { usageError } from '../../errors/cli-error.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printBytes, printMessage } from '../../output/io.ts';
import { formatSize } from '../../output/text.ts';
import { readForWarning } from '../../output/warnings.ts';
import { withInterruption } from '../../processes/interruption.ts';
import { byteProgress } from './byte-progress.ts';

export interface BackupFlags {
  readonly force?: boolean;
  readonly now?: boolean;
  readonly overrule?: boolean;
  readonly timeout?: string;
}

/** `env-cli backup FILE|--now`. */
export async function backup(invocation: Invocation, file: string | undefined, flags: BackupFlags): Promise<void> {
  if (flags.now !== true) {
    if (flags.overrule === true) throw usageError("--overrule needs --now. Run 'env-cli backup --now --overrule'");
    if (file === undefined) throw usageError("name a file, or run 'env-cli backup --now' for the destinations of the members");
    return writeFile(invocation, file, flags);
  }
  if (file !== undefined || flags.force === true)
    throw usageError(
      "--now takes no file, folder or --force, because the members name the destinations. Run 'env-cli backup --now'",
    );
  return storeNow(invocation, flags);
}

async function writeFile(invocation: Invocation, file: string, { force = false, timeout }: BackupFlags): Promise<void> {
  const toStandardOutput = file === '-';
  if (toStandardOutput && invocation.io.stdout.isTTY === true)
    throw usageError(
      "a backup is binary data and cannot be written to a terminal. Write it to a file, or pipe '-' into a program",
    );
  if (toStandardOutput && invocation.output !== 'table')
    throw usageError("-o json requires a file name, because '-' writes the backup itself to standard output");
  if (/^(s3|azblob|gs):\/\//.test(file))
    throw usageError("only the leader writes to an object store. Set backup.url on the members, and run 'env-cli backup --now'");
  // A refusal would break scripts that use such a name.
  const verb = similarWord(file, ['drill', 'list', 'verify']);
  if (verb !== null)
    await printMessage(invocation.io, `Writing a backup to the file ${shellWord(file)}. Did you mean 'env-cli backup ${verb}'?`);
  const limit = timeout === undefined ? {} : { timeoutMs: invocation.settings.timeoutMs };
  const completed = await withInterruption(invocation.io, { endsAtSecondSignal: false }, (signal) =>
    withClient(invocation, async (client) => {
      let source: Backup | undefined;
      const copy = async (append: (bytes: Uint8Array) => Promise<void>): Promise<void> => {
        source = await client.cluster.backup({ signal, ...limit });
        await copyAll(invocation, source, append);
      };
      if (toStandardOutput) await copy((bytes) => printBytes(invocation.io, bytes));
      else await createFile(file, { replace: force }, copy);
      await warnOfMissingKey(invocation, client);
      return source!;
    }),
  );
  const { clusterId, epoch, revision, sizeBytes } = completed;
  if (toStandardOutput || (await printAsData(invocation, { file, clusterId, epoch, revision, bytes: sizeBytes }))) return;

  await printMessage(
    invocation.io,
    `${file} contains the cluster at revision ${revision} (${formatSize(sizeBytes)}). To check it, run 'env-cli backup verify ${shellWord(file)}'.`,
  );
}

async function warnOfMissingKey(invocation: Invocation, { cluster }: Client): Promise<void> {
  const lacksKey = await readForWarning(invocation, 'whether the backup is encrypted', (options) =>
    cluster.keys(options).then(
      () => false,
      (error: unknown) => {
        if (error instanceof EnvCliError && error.reason === 'NOTHING_SEALED') return true;
        throw error;
      },
    ),
  );
  if (lacksKey)
    await printMessage(
      invocation.io,
      'Warning: this member runs without a master key. Unless the other members have one, anyone with the backup can read all its values. Keep it private.',
    );
}

async function copyAll(invocation: Invocation, from: Backup, append: (bytes: Uint8Array) => Promise<void>): Promise<void> {
  const progress = byteProgress(invocation, from.sizeBytes);
  try {
    let bytes = 0;
    for await (const chunk of from) {
      await append(chunk);
      bytes += chunk.length;
      progress.reached(bytes);
    }
  } finally {
    progress.end();
  }
}
