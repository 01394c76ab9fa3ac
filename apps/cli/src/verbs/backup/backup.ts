import type { Backup } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError, usageError } from '../../errors/cli-error.ts';
import { withInterruption } from './interruption.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printData, printBytes, printMessage } from '../../output/io.ts';
import { createFile } from './new-file.ts';
import { Progress } from '../../output/progress.ts';
import { printAsData } from '../../output/data-output.ts';
import { formatCount, formatTime, formatSize, oneLine } from '../../output/text.ts';

export interface BackupFlags {
  readonly force?: boolean;
  readonly timeout?: string;
}

/** `env-cli backup FILE`. */
export async function backup(invocation: Invocation, file: string, { force = false, timeout }: BackupFlags): Promise<void> {
  const toStandardOutput = file === '-';
  if (toStandardOutput && invocation.io.stdout.isTTY === true)
    throw usageError(
      "a backup is binary data and cannot be written to a terminal. Write it to a file, or pipe '-' into a program",
    );
  if (toStandardOutput && invocation.output !== 'table')
    throw usageError("-o json requires a file name, because '-' writes the backup itself to standard output");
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

/** `env-cli backup verify FILE`. */
export async function verify(invocation: Invocation, file: string): Promise<void> {
  const { BackupRefused, checkBackup } = await import('@env-cli/snapshot-file');
  let progress: ReturnType<typeof byteProgress> | null = null;
  try {
    const facts = await checkBackup(file, (readBytes, sizeBytes) => {
      progress ??= byteProgress(invocation, sizeBytes);
      progress.reached(readBytes);
    });
    endProgress(progress);
    const { takenAtMs, ...rest } = facts;
    if (await printAsData(invocation, { file, ...rest, takenAt: new Date(takenAtMs) })) return;
    const lines = [
      `${file} is valid: all checksums and state hashes match.`,
      `  cluster       ${facts.clusterId}, epoch ${facts.epoch}`,
      `  revision      ${facts.revision}, history since revision ${facts.compactedRevision}`,
      `  environments  ${facts.environments.toLocaleString('en')}`,
      `  taken         ${formatTime(new Date(facts.takenAtMs))} by member ${facts.memberId}, version ${oneLine(facts.version)}`,
      `  size          ${formatSize(facts.bytes)} (${formatCount(facts.rows, 'row')})`,
      `  SHA-256       ${facts.digest}`,
    ];
    await printData(invocation.io, `${lines.join('\n')}\n`);
  } catch (error) {
    endProgress(progress);
    throw error instanceof BackupRefused ? refusedError(error.message) : error;
  }
}

function endProgress(progress: { end(): void } | null): void {
  progress?.end();
}

const mebibyte = 2 ** 20;

/** A progress bar in MiB. Smaller backups finish too quickly to need one. */
function byteProgress(invocation: Invocation, sizeBytes: number): { reached(bytes: number): void; end(): void } {
  const progress = new Progress(invocation.io, 'MiB', Math.floor(sizeBytes / mebibyte));
  let done = 0;
  return {
    reached: (bytes) => {
      const now = Math.floor(bytes / mebibyte);
      if (now > done) progress.add(now - done);
      done = now;
    },
    end: () => progress.end(),
  };
}
