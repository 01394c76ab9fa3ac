import { setTimeout as pause } from 'node:timers/promises';

import type { Machine } from '../../operations/deploy/machines/machine.ts';

/** The highest values among the members at one time. */
export interface Sample {
  readonly memoryMiB: number;
  readonly openFiles: number;
}

const intervalMs = 10_000;
const partCount = 6;
/** The last part of a run may exceed the third by this factor. The first two are the warm-up. */
const growthMax = 1.1;

/** The memory excludes pages of files, because the system can drop those. */
export async function sampleUntil(machines: readonly Machine[], signal: AbortSignal): Promise<Sample[]> {
  const script = `cd /proc/$(systemctl show -P MainPID env-cli-server) && awk '/^RssAnon/ { print $2 }' status && ls fd | wc -l`;
  const samples: Sample[] = [];
  while (await pause(intervalMs, true, { signal }).catch(() => false)) {
    const results = await Promise.allSettled(machines.map(async (machine) => await machine.sh(script)));
    const rows = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value.split('\n').map(Number)] : []));
    const highest = (column: number): number => Math.max(...rows.map((row) => row[column]!));
    if (rows.length > 0) samples.push({ memoryMiB: Math.round(highest(0) / 1024), openFiles: highest(1) });
  }
  return samples;
}

/** The median of each sixth of the values. */
export function mediansOf(values: readonly number[]): number[] {
  const size = values.length / partCount;
  return Array.from({ length: partCount }, (_, at) => {
    const part = values.slice(at * size, (at + 1) * size).toSorted((a, b) => a - b);
    return part[Math.floor(part.length / 2)] ?? NaN;
  });
}

export function isFlat(medians: readonly number[]): boolean {
  return medians.at(-1)! <= medians[2]! * growthMax;
}
