import { setTimeout as pause } from 'node:timers/promises';

import { CostWatch } from './cost-watch.ts';
import { CpuWatch } from './cpu-watch.ts';
import type { Load, System } from './load.ts';
import { joined, type Measurement } from './measurement.ts';
import { isWrite, type Line, type Times } from './workloads.ts';

/** This build, the builds of `--against`, and etcd or Vault. */
export type Side = 'ours' | 'other' | 'third' | 'peer';

export interface LineResult {
  readonly run: Line;
  /** The rounds of each side. Empty if it was not measured. */
  readonly rounds: Readonly<Record<Side, readonly Measurement[]>>;
  /** The MiB that a million writes need on the disk. Only for the lines W1 to W4. */
  readonly writtenMib?: Readonly<Partial<Record<Side, number>>>;
}

export interface TurnTimes extends Times {
  readonly rounds: number;
  /** The warm-up of etcd and Vault, which compile no code while they run. */
  readonly peerWarmMs: number;
}

/** The members of a cluster are idle if they use fewer cores than this. */
const idleCoresMax = 0.15;
const idleCheckMs = 200;
const idleChecksMax = 50;
/** V8 optimizes a function after a few thousand calls. A slow load repeats its warm-up until it has made this number. */
const warmCallsMin = 5000;
const warmUpsMax = 5;
/** A member starts a checkpoint at most a second after a write. */
const checkpointMsMax = 1500;

/** Measures one line on all systems in turn, because the speed of a shared machine changes within seconds. */
export async function measureLine<Run extends Line>(
  run: Run,
  systems: ReadonlyMap<Side, System<Run>>,
  times: TurnTimes,
): Promise<LineResult> {
  const rounds: Record<Side, Measurement[]> = { ours: [], other: [], third: [], peer: [] };
  const turns: { side: Side; pids: readonly number[]; load: Load; slices: Measurement[] }[] = [];
  try {
    for (const [side, system] of systems) {
      const load = await system.open(run);
      if (load === null) continue;
      turns.push({ side, pids: system.pids, load, slices: [] });
      await (side === 'peer' ? load.measure(times.peerWarmMs) : warmUp(load, times.warmMs));
      await untilIdle(system.pids);
    }
    const slicesCount = Math.ceil(times.measureMs / (sliceMsOf(run) ?? times.measureMs));
    for (let round = 0; round < times.rounds; round++) {
      for (let slice = 0; slice < slicesCount; slice++) {
        for (const { pids, load, slices } of turns) {
          slices.push(await load.measure(times.measureMs / slicesCount));
          if (slicesCount === 1) await untilIdle(pids);
        }
        // The order changes, so that no system gains from a drift of the machine.
        turns.reverse();
      }
      for (const { side, slices } of turns) rounds[side].push(joined(slices.splice(0)));
    }
    if (!run.work.startsWith('W')) return { run, rounds };
    const writtenMib: Partial<Record<Side, number>> = {};
    await pause(checkpointMsMax);
    for (const { side, pids, load } of turns) writtenMib[side] = await measureWritten(load, pids, times.measureMs);
    return { run, rounds, writtenMib };
  } finally {
    await Promise.all(turns.map(({ load }) => load.close()));
  }
}

/**
 * The shortest slice is several times as long as the 100 ms for which etcd delays its commits. Concurrent writes have no slices,
 * because a system could move a large part of their work into its pauses.
 */
function sliceMsOf(run: Line): number | null {
  if (!('operation' in run)) return null;
  if (run.verb !== undefined) return 1000;
  if (run.inFlight === 1) return 500;
  return isWrite(run.operation) ? null : 1000;
}

/**
 * The counter of the disk includes all processes, and a checkpoint follows its writes with a delay. In the turns of a round, a system
 * would get the bytes of the system before it. The bytes therefore have their own turn, which ends after the checkpoint.
 */
async function measureWritten(load: Load, pids: readonly number[], durationMs: number): Promise<number> {
  const watch = new CostWatch(pids);
  const startMs = performance.now();
  const { ratePerSecond } = await load.measure(durationMs);
  const operations = (ratePerSecond * (performance.now() - startMs)) / 1000;
  await pause(checkpointMsMax);
  return watch.end(operations)?.writtenMib ?? Number.NaN;
}

export async function warmUp(load: Load, warmMs: number): Promise<void> {
  for (let [count, calls] = [0, 0]; count < warmUpsMax && calls < warmCallsMin; count++) {
    const { ratePerSecond, firstFailure } = await load.measure(warmMs);
    if (ratePerSecond === 0) throw new Error(`no call succeeded: ${firstFailure}`);
    calls += (ratePerSecond * warmMs) / 1000;
  }
}

/** Work that follows a load, such as a compaction, would otherwise slow down the next system. */
async function untilIdle(pids: readonly number[]): Promise<void> {
  for (let checks = 0; pids.length > 0 && checks < idleChecksMax; checks++) {
    const watch = new CpuWatch(pids);
    await pause(idleCheckMs);
    if ((watch.end()?.members ?? 0) < idleCoresMax) return;
  }
}
