import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { condaPrograms } from '../support/conda-programs.ts';
import { type Build, ownBuild } from './build.ts';
import { EtcdCluster } from './etcd-cluster.ts';
import { measureOurs, measurePauses, stoppableEtcd } from './failover.ts';
import type { GoPrograms } from './go-programs.ts';
import type { System } from './load.ts';
import { noise } from './machine.ts';
import { measureMirrorBurst } from './mirror-burst.ts';
import type { BenchOptions } from './options.ts';
import { startOurs } from './our-cluster.ts';
import { ourSystem, startEtcdSystem } from './plain-systems.ts';
import { startProduction } from './production-ours.ts';
import { startVaultSystem } from './production-vault.ts';
import { sideName } from './report.ts';
import type { Results } from './results.ts';
import { measureLine, type Side } from './turns.ts';
import { type Line, ourRuns, productionRuns, timesOf, vaultVersion, watchRuns } from './workloads.ts';

/** Number of times that each leader gets each signal in a round. Single pauses differ by a factor of three. */
const killsPerRound = 3;

export interface Comparison {
  /** Null if this machine cannot build them. */
  readonly programs: GoPrograms | null;
  readonly data: string;
  readonly options: BenchOptions;
  readonly results: Results;
}

/** Lines that share their clusters. */
interface Group<Run> {
  readonly runs: readonly Run[];
  readonly start: (build: Build, directory: string) => Promise<System<Run>>;
  readonly startPeer: ((directory: string) => Promise<System<Run>>) | null;
}

/** Measures the selected lines with this build, the other build and the peers. */
export async function compare(comparison: Comparison): Promise<void> {
  const { programs, data, options, results } = comparison;
  if (programs !== null) {
    await measureGroup(comparison, {
      runs: productionRuns,
      start: (build, directory) => startProduction(build, { directory, generator: programs.unary }),
      startPeer: (directory) => startVaultSystem(vaultProgram(), { directory, generator: programs.unary }),
    });
  }
  await measureGroup<Line>(comparison, {
    runs: [...ourRuns, ...watchRuns],
    start: async (build, directory) =>
      ourSystem(await startOurs(directory, undefined, {}, build), programs && { directory, generator: programs.unary }),
    startPeer: programs && ((directory) => startEtcdSystem(programs, directory)),
  });
  if (options.only.has('F1')) await measureFailovers(comparison);
  // Runs once, because it takes a minute and compares rates of the same run.
  for (const [side, build] of options.only.has('M1') ? buildsOf(options) : []) {
    await results.step(`M1, ${sideName(side)}`, async ({ mirrors }) => {
      mirrors[side] = await measureMirrorBurst((env) => startOurs(join(data, `mirrors-${side}`), undefined, env, build), options);
    });
  }
}

export function vaultProgram(): string {
  const found = condaPrograms(`vault=${vaultVersion}`);
  if ('missing' in found) throw new Error(found.missing);
  return join(found.bin, 'vault');
}

/** This build is in the middle, so that its turn is next to those of the other builds. */
function buildsOf({ against, third }: BenchOptions): (readonly [Side, Build])[] {
  const builds = [
    ['third', third],
    ['ours', ownBuild],
    ['other', against],
  ] as const;
  return builds.flatMap(([side, build]) => (build === null ? [] : [[side, build] as const]));
}

async function measureGroup<Run extends Line>({ data, options, results }: Comparison, group: Group<Run>): Promise<void> {
  const runs = group.runs.filter(({ work }) => options.only.has(work));
  if (runs.length === 0) return;
  const directory = mkdtempSync(join(data, 'group-'));
  const systems = new Map<Side, System<Run>>();
  const start = (side: Side, starter: (directory: string) => Promise<System<Run>>): Promise<void> =>
    results.step(`start of ${sideName(side, runs[0])}`, async () => void systems.set(side, await starter(join(directory, side))));
  try {
    if (group.startPeer !== null && runs.some(({ against }) => against !== null)) await start('peer', group.startPeer);
    for (const [side, build] of buildsOf(options)) await start(side, (home) => group.start(build, home));
    // The members need a long warm-up only once.
    const firstLong = runs.find((run) => timesOf(run, options).warmMs > options.warmMs);
    for (const run of runs) {
      const times = { ...options, ...(run === firstLong && timesOf(run, options)), peerWarmMs: options.warmMs / 2 };
      await results.step(run.id, async () => results.addLine(await measureLine(run, systems, times)));
    }
    for (const [side, system] of systems) {
      const name = sideName(side, runs[0]);
      if (system.check)
        await results.step(`check of ${name}`, async ({ checks }) => void checks.push(`${name}: ${await system.check!()}`));
    }
    await results.step('noise', async ({ noises }) => void noises.push(noise(data)));
  } finally {
    await Promise.all([...systems.values()].map((system) => system.close()));
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Timers decide these pauses, and not the speed of the machine, so the systems run one after the other. */
async function measureFailovers({ programs, data, options, results }: Comparison): Promise<void> {
  const kills = options.rounds * killsPerRound;
  let etcdKilledMs: readonly number[] = [];
  if (programs !== null) {
    await results.step('F1, etcd', async () => {
      const etcd = await EtcdCluster.start(programs.etcd, join(data, 'etcd'));
      try {
        etcdKilledMs = await measurePauses(stoppableEtcd(etcd), 'SIGKILL', kills);
      } finally {
        await etcd.close();
      }
    });
  }
  for (const [side, build] of buildsOf(options)) {
    await results.step(`F1, ${sideName(side)}`, async ({ failovers }) => {
      const ours = await startOurs(join(data, `failover-${side}`), undefined, {}, build);
      try {
        const killedMs = await measureOurs(ours, 'SIGKILL', kills);
        failovers[side] = { etcdKilledMs, killedMs, stoppedMs: await measureOurs(ours, 'SIGTERM', kills) };
      } finally {
        await ours.cluster.close();
      }
    });
  }
}
