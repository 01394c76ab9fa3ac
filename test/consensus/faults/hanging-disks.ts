import { type ClusterOptions, LocalCluster } from '../../support/cluster.ts';
import { type DiskFault, FaultyDisk } from './faulty-disk.ts';

/** The parts of a disk that can hang. The patterns are relative to the data directory. */
const hangs = {
  'log sync': { calls: ['sync'], pattern: 'log/*' },
  'log write': { calls: ['write'], pattern: 'log/*' },
  'state commit': { calls: ['write'], pattern: 'state-*/data.mdb' },
  checkpoint: { calls: ['sync'], pattern: 'state-*' },
  'whole disk': { calls: ['write', 'sync', 'rename', 'unlink', 'truncate', 'mkdir'], pattern: '*' },
} as const;

export type Hang = keyof typeof hangs;

export const hangKinds = Object.keys(hangs) as readonly Hang[];

/** The calls continue when the disk is disarmed. */
export function hangFault(dataDir: string, hang: Hang): DiskFault {
  return { calls: hangs[hang].calls, pattern: `${dataDir}/${hangs[hang].pattern}`, action: 'hang' };
}

export interface HangingDisks {
  readonly cluster: LocalCluster;
  hang(id: number, hang: Hang): void;
  /** Delays each sync in the data directory. */
  slow(id: number, delayMs: number): void;
  release(id: number): void;
}

/** Like `LocalCluster.create`, which starts no member, but with disks that can hang. `faultyMissing` checks the requirements. */
export async function createWithHangingDisks(options: ClusterOptions = {}): Promise<HangingDisks> {
  const disks = new Map<number, FaultyDisk>();
  const cluster = await LocalCluster.create({
    ...options,
    memberEnv: (id) => ({ ...options.memberEnv?.(id), ...disks.get(id)!.env }),
  });
  for (const { id } of cluster.members) disks.set(id, new FaultyDisk(cluster.directory, `disk-${id}`));
  return {
    cluster,
    hang: (id, hang) => disks.get(id)!.arm(hangFault(cluster.member(id).dataDir, hang)),
    slow: (id, delayMs) =>
      disks
        .get(id)!
        .arm({ calls: ['sync'], pattern: `${cluster.member(id).dataDir}/*`, action: 'slow', delayMicros: delayMs * 1000 }),
    release: (id) => disks.get(id)!.disarm(),
  };
}
