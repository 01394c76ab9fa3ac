import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { startBareServer } from './bare-server.ts';
import { ownBuild } from './build.ts';
import { vaultProgram } from './comparison.ts';
import type { System } from './load.ts';
import { median } from './measurement.ts';
import type { BenchOptions } from './options.ts';
import { startProduction } from './production-ours.ts';
import { startVaultSystem } from './production-vault.ts';
import { ratiosOf, sideName, sides } from './report.ts';
import { figure, textTable } from './text-table.ts';
import { mainThreadUs, threadTimeUs } from './thread-time.ts';
import { measureLine, type Side } from './turns.ts';
import { type OurRun, productionRuns } from './workloads.ts';

const runs = productionRuns.filter((run) => run.inFlight > 1 && run.connectsTo !== 'all');
const idleMs = 180_000;

/** The processor time of each process for one call in a turn, in microseconds. */
type Turn = readonly { readonly all: number; readonly main: number }[];

/** Measures the processor time and the memory of the leaders of env-cli and Vault, and new connections to a bare server. */
export async function measureSizing(
  generator: string,
  data: string,
  options: BenchOptions,
  printLine: (text: string) => void,
): Promise<void> {
  const systems = new Map<Side, System<OurRun>>();
  const turns = new Map<Side, Turn[]>();
  const add = (side: Side, system: System<OurRun>): unknown =>
    systems.set(
      side,
      timed(system, (turn) => turns.set(side, [...(turns.get(side) ?? []), turn])),
    );
  const listOf = (side: Side): string => systems.get(side)!.pids.map(memoryMib).join(', ');
  const printMemory = (when: string): void => {
    printLine(`Anonymous memory of each member ${when}, in MiB: env-cli ${listOf('ours')}; Vault ${listOf('peer')}`);
  };
  try {
    add('peer', await startVaultSystem(vaultProgram(), { directory: join(data, 'vault'), generator }));
    add('ours', await startProduction(ownBuild, { directory: join(data, 'ours'), generator }));
    add('other', await startBareServer(join(data, 'ours', 'certs'), { directory: data, generator }));
    printMemory('after the start');
    const rows: string[][] = [];
    for (const run of runs) {
      turns.clear();
      const line = await measureLine(run, systems, { ...options, peerWarmMs: options.warmMs / 2 });
      for (const side of sides.filter((each) => turns.has(each))) {
        // The last turns are certainly after the warm-up. The leader is the process that needs the most time.
        const leader = turns
          .get(side)!
          .slice(-options.rounds)
          .map((turn) => turn.toSorted((a, b) => b.all - a.all)[0]!);
        const rates = line.rounds[side].map(({ ratePerSecond }) => ratePerSecond);
        const columns = [rates, ratiosOf(line, side, 'rate'), leader.map(({ all }) => all), leader.map(({ main }) => main)];
        rows.push([
          run.id,
          side === 'other' ? 'bare server' : sideName(side, run),
          ...columns.map((each) => figure(median(each))),
        ]);
        const failed = line.rounds[side].find(({ failures }) => failures > 0);
        if (failed !== undefined) throw new Error(`${run.id}: ${failed.firstFailure}`);
      }
    }
    printLine(textTable(['', '', 'per second', 'env-cli divided by it', 'µs each: leader', 'its main thread'], rows));
    printMemory('after these loads');
    await pause(idleMs);
    printMemory(`${idleMs / 1000} s later`);
  } finally {
    await Promise.all([...systems.values()].map((system) => system.close()));
  }
}

/** Reports the processor times of each turn of the system. */
function timed(system: System<OurRun>, onTurn: (turn: Turn) => void): System<OurRun> {
  const read = (): Turn => system.pids.map((pid) => ({ all: threadTimeUs([pid]), main: mainThreadUs(pid) }));
  return {
    ...system,
    async open(run) {
      const load = await system.open(run);
      if (load === null) return null;
      return {
        ...load,
        async measure(durationMs) {
          const [before, startMs] = [read(), performance.now()];
          const measured = await load.measure(durationMs);
          const calls = (measured.ratePerSecond * (performance.now() - startMs)) / 1000;
          onTurn(
            read().map(({ all, main }, at) => ({
              all: (all - before[at]!.all) / calls,
              main: (main - before[at]!.main) / calls,
            })),
          );
          return measured;
        },
      };
    },
  };
}

function memoryMib(pid: number): number {
  return Math.round(Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024);
}
