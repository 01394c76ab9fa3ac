import { statfsSync, writeFileSync } from 'node:fs';

import { machine } from './machine.ts';
import { measureOurScale } from './scale-ours.ts';
import { formatScale, gib } from './scale-result.ts';
import { ScaleSteps } from './scale-steps.ts';

/** Number of environments for the comparison. */
const few = 10_000;

/**
 * Disk space that the measurement needs at its peak, while a new member receives a snapshot: about 950 bytes per environment in each of three
 * states, and 860 bytes in two copies of the snapshot. The fixed part is for logs and free pages.
 */
const diskBytesEach = 5000;
const diskBytesFixed = 4 * 2 ** 30;

export interface ScaleOptions {
  /** Number of environments. */
  readonly environments: number;
  /** The data of the clusters. */
  readonly data: string;
  /** The file for the results. It is written after each step, with the report next to it. */
  readonly results: string;
}

/** Measures how env-cli behaves with many environments. Returns the report, and sets the exit code if a step failed. */
export async function measureScale({ environments, data, results }: ScaleOptions): Promise<string> {
  assertDiskSpace(data, environments);
  const steps = new ScaleSteps((progress) => {
    writeFileSync(results, `${JSON.stringify({ machine: machine(), environments, ...steps.result }, null, 2)}\n`);
    writeFileSync(results.replace(/json$/, 'txt'), `${formatScale(steps.result)}\n`);
    process.stderr.write(`bench: ${progress}\n`);
  });
  await steps.run('measurement', () => measureOurScale(data, { environments, few }, steps));
  if (steps.hasFailed) process.exitCode = 1;
  return formatScale(steps.result);
}

/** A full disk would also stop other programs on the machine. */
function assertDiskSpace(directory: string, environments: number): void {
  const { bavail, bsize } = statfsSync(directory);
  const neededBytes = diskBytesFixed + environments * diskBytesEach;
  if (bavail * bsize < neededBytes)
    throw new Error(`${environments} environments need ${gib(neededBytes)} of disk space, and ${gib(bavail * bsize)} are free`);
}
