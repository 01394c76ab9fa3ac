import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { bundledMember, type LocalCluster } from './cluster.ts';

/** Restores a backup as the only member of a stopped cluster. Returns the output, or rejects with `code` and `stderr`. */
export async function restoreInto(cluster: LocalCluster, backup: string, ...flags: readonly string[]): Promise<string> {
  const { dataDir, peerAddress } = cluster.member(1);
  const args = [bundledMember, 'restore', `--from=${backup}`, `--data-dir=${dataDir}`, `--members=1=${peerAddress}`, ...flags];
  return (await promisify(execFile)(process.execPath, args)).stdout;
}
