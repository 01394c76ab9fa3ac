import { statfsSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';

import { buildGoPrograms } from './go-programs.ts';
import { machine } from './machine.ts';
import { measureEtcdScale } from './scale-etcd.ts';
import { scaleChart } from './scale-chart.ts';
import { measureOurScale } from './scale-ours.ts';
import { formatScale, gib } from './scale-result.ts';
import { ScaleSteps } from './scale-steps.ts';

/** Number of environments for the comparison. */
const few = 10_000;

/** etcd keeps all keys in memory: 500 bytes for each in every member. Three members on one machine could use all of it. */
const etcdKeysMax = Math.floor((0.7 * totalmem()) / (3 * 500));

/**
 * Disk space that the measurement needs at its peak, while a new member receives a snapshot: about 950 bytes per environment in each of three
 * states, and 860 bytes in two copies of the snapshot. The fixed part is for logs and free pages.
 */
const diskBytesEach = 5000;
const diskBytesFixed = 4 * 2 ** 30;

export interface ScaleOptions {
  /** Number of environments. */
  readonly environments: number;
  readonly pauseMs: number;
  readonly withEtcd: boolean;
  /** The data of the clusters. */
  readonly data: string;
  /** The file for the results. It is written after each step, with the report and the chart next to it. */
  readonly results: string;
}

/** Measures how env-cli and etcd behave with many environments. Returns the report, and sets the exit code if a step failed. */
export async function measureScale({ environments, pauseMs, withEtcd, data, results }: ScaleOptions): Promise<string> {
  assertDiskSpace(data, environments);
  const store = (progress: string): void => {
    writeFileSync(
      results,
      `${JSON.stringify({ machine: machine(), environments, ours: ours.result, etcd: etcd.result }, null, 2)}\n`,
    );
    writeFileSync(results.replace(/json$/, 'txt'), `${formatScale([ours.result, etcd.result])}\n`);
    const drawn = [ours.result, etcd.result].filter(({ speeds }) => speeds.length > 0);
    if (drawn.length > 0) writeFileSync(results.replace(/json$/, 'svg'), scaleChart(drawn));
    process.stderr.write(`bench: ${progress}\n`);
  };
  const ours = new ScaleSteps('env-cli', store);
  const etcd = new ScaleSteps('etcd 3.7.4', store);
  const programs = withEtcd ? await buildGoPrograms() : { missing: 'skipped' };
  await ours.run('measurement', () => measureOurScale(data, { environments, few, pauseMs }, ours));
  if ('missing' in programs) etcd.row('measurement', programs.missing);
  else
    await etcd.run('measurement', () =>
      measureEtcdScale(programs, data, { environments: Math.min(environments, etcdKeysMax), few }, etcd),
    );
  if (ours.hasFailed || etcd.hasFailed) process.exitCode = 1;
  return formatScale([ours.result, etcd.result]);
}

/** A full disk would also stop other programs on the machine. */
function assertDiskSpace(directory: string, environments: number): void {
  const { bavail, bsize } = statfsSync(directory);
  const neededBytes = diskBytesFixed + environments * diskBytesEach;
  if (bavail * bsize < neededBytes)
    throw new Error(`${environments} environments need ${gib(neededBytes)} of disk space, and ${gib(bavail * bsize)} are free`);
}
