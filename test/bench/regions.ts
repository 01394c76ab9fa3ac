import { writeFileSync } from 'node:fs';

import { type FederationOptions, LocalFederation } from '../regions/federation.ts';
import { type Build, ownBuild } from './build.ts';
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
function delayMs(): number {
  return Math.random() < 0.01 ? 300 : 100;
}

type Measure = (federation: LocalFederation, sizes: RegionSizes) => Promise<RegionRow[]>;

/** Measures each line on a new federation. Prints its rows at once, and writes all rows so far to `resultsFile`. */
export async function measureRegions(data: string, { only, regions, against }: BenchOptions, resultsFile: string): Promise<void> {
  const sizes = regions!;
  const all: RegionRow[] = [];
  const runWith = async (
    build: Build,
    names: readonly string[],
    measure: Measure,
    cluster?: FederationOptions['cluster'],
  ): Promise<void> => {
    const federation = await LocalFederation.start({
      regions: names,
      memberCount: 1,
      delayMs,
      parent: data,
      cluster: (name) => ({ flags: [], node: build.node, program: () => build.member, ...cluster?.(name) }),
    });
    try {
      const suffix = build === ownBuild ? '' : ' (other build)';
      const rows = (await measure(federation, sizes)).map(([what, ...cells]): RegionRow => [what + suffix, ...cells]);
      all.push(...rows);
      process.stdout.write(`${textTable(['figure', 'measured', 'goal'], rows)}\n\n`);
      writeFileSync(resultsFile, `${JSON.stringify({ machine: machine(), sizes, rows: all }, null, 2)}\n`);
    } finally {
      for (const fault of federation.faults()) process.stderr.write(`bench: a member logged ${fault}\n`);
      await federation.close();
    }
  };
  const run = async (
    line: RegionLineName,
    names: readonly string[],
    measure: Measure,
    cluster?: FederationOptions['cluster'],
  ): Promise<void> => {
    if (!only.has(line)) return;
    for (const build of against === null ? [ownBuild] : [ownBuild, against]) await runWith(build, names, measure, cluster);
  };
  await run('convergence', ['eu', 'us', 'ap'], measureConvergence);
  await run('calls', ['eu', 'us', 'ap'], measureCalls);
  await run('move', ['eu', 'us', 'ap'], measureMoves);
  await run('merge', ['eu', 'us', 'ap'], measureMerge);
  await run('capacity', ['eu', 'us', 'ap', 'sa'], measureCapacity);
  await run('site', ['eu', 'us'], measureLostSites, stretchedHome);
  await run('backlog', ['eu', 'us'], measureBacklog);
  await run('fill', ['eu', 'us'], measureFill);
}
