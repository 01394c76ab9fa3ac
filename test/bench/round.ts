import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { measureAlternating, type SlicePair } from './alternating-writes.ts';
import { CpuWatch } from './cpu-watch.ts';
import { EtcdCluster, readKey } from './etcd-cluster.ts';
import { loadEtcd } from './etcd-load.ts';
import type { GoPrograms } from './go-programs.ts';
import type { Measurement } from './measurement.ts';
import { termOf } from './members-watch.ts';
import type { BenchOptions } from './options.ts';
import { type OurCluster, startOurs } from './our-cluster.ts';
import { randomValues, variableBytes } from './payload.ts';
import { loadBySdk } from './sdk-load.ts';
import { loadByUnary } from './unary-load.ts';
import { loadByWatches } from './watch-load.ts';
import { type EtcdRun, etcdRuns, type OurRun, ourRuns, timesOf, type WatchRun, watchRuns } from './workloads.ts';

export const comparedRuns: readonly (OurRun | WatchRun)[] = [...ourRuns, ...watchRuns];

/** The members of both systems are idle if they use fewer cores than this. */
const idleCoresMax = 0.15;
const idleCheckMs = 300;
const idleChecksMax = 50;

export interface RoundOptions {
  /** Null if only env-cli is measured. */
  readonly programs: GoPrograms | null;
  readonly data: string;
  readonly options: BenchOptions;
  readonly onEtcd: (run: EtcdRun, measured: Measurement) => void;
  readonly onAlternating: (pairs: readonly SlicePair[]) => void;
  readonly onOurs: (run: OurRun | WatchRun, measured: Measurement) => void;
}

/**
 * Measures each line once on new clusters. Each load of etcd runs directly before the first line that is compared with it, because the speed of
 * a virtual machine changes within minutes. Returns the number of elections of env-cli.
 */
export async function measureRound(round: RoundOptions): Promise<number> {
  const directory = join(round.data, 'ours');
  const ours = await startOurs(directory);
  let etcd: EtcdCluster | null = null;
  try {
    if (round.programs !== null) etcd = await EtcdCluster.start(round.programs.etcd, join(round.data, 'etcd'));
    await etcd?.put(readKey, randomValues(1, variableBytes)[0]!);
    const firstTerm = await termOf(ours);
    await measureLines(round, ours, etcd);
    return (await termOf(ours)) - firstTerm;
  } finally {
    await Promise.all([etcd?.close(), ours.cluster.close()]);
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measureLines(round: RoundOptions, ours: OurCluster, etcd: EtcdCluster | null): Promise<void> {
  const { programs, data, options } = round;
  const pids = [...ours.pids, ...(etcd?.pids ?? [])];
  const pending = new Map<string | null, EtcdRun>(etcdRuns.map((run) => [run.id, run]));
  for (const run of comparedRuns.filter(({ work }) => options.only.has(work))) {
    const against = pending.get(run.against);
    pending.delete(run.against);
    if (programs !== null && etcd !== null && against !== undefined) {
      await untilIdle(pids);
      round.onEtcd(against, await loadEtcd(etcd, programs.benchmark, against, options.measureMs));
    }
    await untilIdle(pids);
    if (!('way' in run)) round.onOurs(run, await loadByWatches(ours, run, options));
    else if (run.way === 'sdk') round.onOurs(run, await loadBySdk(ours, run, timesOf(run, options)));
    else if (programs !== null)
      round.onOurs(run, await loadByUnary(ours, run, timesOf(run, options), { generator: programs.unary, directory: data }));
    if (run.id !== 'W1 unary' || programs === null || etcd === null) continue;
    await untilIdle(pids);
    round.onAlternating(await measureAlternating({ ours, etcd, generator: programs.unary, directory: data }, options));
  }
}

/** Work that follows a load, such as a compaction, would otherwise slow down the other system. */
async function untilIdle(pids: readonly number[]): Promise<void> {
  for (let checks = 0; checks < idleChecksMax; checks++) {
    const watch = new CpuWatch(pids);
    await pause(idleCheckMs);
    if ((watch.end()?.members ?? 0) < idleCoresMax) return;
  }
}
