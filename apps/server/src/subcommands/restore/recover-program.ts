import { UnsupportedVersion } from '@env-cli/environments';
import { LogFileError } from '@env-cli/log-file';
import { BackupRefused } from '@env-cli/snapshot-file';
import { DataDirectoryRefused, StoreFailed } from '@env-cli/store-lmdb';
import { shellWord } from '@env-cli/support';

import { StartRefused } from '../../base/options/exit-codes.ts';
import type { OptionValues } from '../../base/options/table.ts';
import { printJobResult, type ProgramOutput } from './job-result.ts';
import { NothingToRecover, recoverBackup, RecoveryRefused } from './recover-backup.ts';

/** `env-cli-server recover --from-data-dir DIR --to FILE`. Throws {@link StartRefused}, and then leaves no backup file. */
export async function runRecover(dataDir: string, to: string, options: OptionValues, output: ProgramOutput): Promise<void> {
  try {
    const { backup, memberId, last, replayed } = await recoverBackup({ dataDir, to, mapBytes: options['storage.map_size'] });
    output.write(
      `${to} contains the data of member ${memberId} in cluster ${backup.clusterId}: ${backup.environments} environment${backup.environments === 1 ? '' : 's'}, revision ${backup.revision}, ` +
        `the log up to index ${last.index} of term ${last.term} (${replayed} entries after its checkpoint). ` +
        'If you have other data directories, recover them too. Use the backup with the highest term, and among these the one with the highest index. ' +
        `Then restore a new cluster from it: run 'env-cli-server restore --from ${shellWord(to)}' on each machine, with new data directories.\n` +
        'Writes that only the lost members had are lost. Make sure that these members cannot start again.\n',
    );
  } catch (error) {
    printJobResult(output, { lacksCluster: error instanceof NothingToRecover });
    throw recoveryRefusalOf(error, dataDir);
  }
}

/** Returns an error of `recoverBackup` as a {@link StartRefused}, unless it is a bug. */
export function recoveryRefusalOf(error: unknown, dataDir: string): unknown {
  if (error instanceof StoreFailed)
    return new StartRefused('data', `${dataDir}: the recovery failed: ${error.path}: ${reasons[error.code]}. No backup was made`);
  if (
    error instanceof RecoveryRefused ||
    error instanceof DataDirectoryRefused ||
    error instanceof LogFileError ||
    error instanceof BackupRefused ||
    error instanceof UnsupportedVersion
  )
    return new StartRefused('data', `${error.message.replace(/\.$/, '')}. No backup was made`);
  return error;
}

/** Problems of the disk and their remedies during a recovery. The messages of `StoreFailed` are for running members. */
const reasons: Readonly<Record<StoreFailed['code'], string>> = {
  'disk-full': 'the disk is full. Free some space, or name a file on another disk, and recover again',
  'map-full': 'the state is larger than storage.map_size. Raise storage.map_size, and recover again',
  'no-memory': 'memory or address space is exhausted. Raise ulimit -v or lower storage.map_size, and recover again',
  'io-error': 'a read or write failed. Check the disk and its file system, or name a file on another disk',
};
