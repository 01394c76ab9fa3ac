import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { promisify } from 'node:util';

import { bundledMember, type LocalCluster } from '../../support/cluster.ts';

/** Kills the only member, and starts it again from a backup. Returns the output of the restore. */
export async function loseAndRestore(cluster: LocalCluster, backup: string, program = bundledMember): Promise<string> {
  const { dataDir, peerAddress } = cluster.member(1);
  await cluster.end(1);
  rmSync(dataDir, { recursive: true });
  const flags = [`--from=${backup}`, '--member-id=1', `--data-dir=${dataDir}`, `--members=1=${peerAddress}`];
  const { stdout } = await promisify(execFile)(process.execPath, [program, 'restore', ...flags]);
  cluster.startMember(1);
  await cluster.ready();
  return stdout;
}
