import { writeFileSync } from 'node:fs';

import { type FederationOptions, LocalFederation } from '../regions/federation.ts';
import { machine } from './machine.ts';
import type { BenchOptions } from './options.ts';
import { measureCapacity } from './regions-capacity.ts';
import { measureCalls, measureConvergence, measureMoves } from './regions-latency.ts';
import type { RegionLineName, RegionRow, RegionSizes } from './regions-line.ts';
import { measureMerge } from './regions-shared.ts';
import { measureLostSites, stretchedHome } from './regions-site.ts';
import { measureBacklog, measureFill } from './regions-volume.ts';
import { textTable } from './text-table.ts';

/** 100 ms in each direction. One chunk in a hundred is 200 ms late, like a lost packet. */
function delayMs(hasLoss: boolean): number {
  return hasLoss && Math.random() < 0.01 ? 300 : 100;
}

type Measure = (federation: LocalFederation, sizes: RegionSizes) => Promise<RegionRow[]>;

/** Measures each line on a new federation. Prints its rows at once, and writes all rows so far to `resultsFile`. */
export async function measureRegions(data: string, { only, regions }: BenchOptions, resultsFile: string): Promise<void> {
  const sizes = regions!;
  const all: RegionRow[] = [];
  const run = async (
    line: RegionLineName,
    names: readonly string[],
    measure: Measure,
    cluster?: FederationOptions['cluster'],
  ): Promise<void> => {
    if (!only.has(line)) return;
    const federation = await LocalFederation.start({
      regions: names,
      memberCount: sizes.memberCount,
      delayMs: () => delayMs(sizes.hasLoss),
      parent: data,
      cluster: (name) => ({ flags: [], ...cluster?.(name) }),
    });
    try {
      const rows = await measure(federation, sizes);
      all.push(...rows);
      process.stdout.write(`${textTable(['figure', 'measured', 'goal'], rows)}\n\n`);
      writeFileSync(resultsFile, `${JSON.stringify({ machine: machine(), sizes, rows: all }, null, 2)}\n`);
    } finally {
      for (const fault of federation.faults()) process.stderr.write(`bench: a member logged ${fault}\n`);
      await federation.close();
    }
  };
  await run('convergence', ['eu', 'us', 'ap'], measureConvergence);
  await run('calls', ['eu', 'us', 'ap'], measureCalls);
  await run('move', ['eu', 'us', 'ap'], measureMoves);
  await run('merge', ['eu', 'us', 'ap'], measureMerge);
  await run('capacity', ['eu', 'us', 'ap', 'sa'], measureCapacity);
  await run('site', ['eu', 'us'], measureLostSites, stretchedHome);
  await run('backlog', ['eu', 'us'], measureBacklog);
  for (const count of sizes.fills) await run('fill', ['eu', 'us'], (federation) => measureFill(federation, count));
}
