// Each read tests every run, so small runs are merged into larger ones. A run of the top level is only drained.

import type { Run } from './run.ts';

const topLevel = 3;
/** The factor between the sizes of two levels, and the maximum number of runs of a level below the top. */
const runsPerLevel = 16;

/** The size of the runs of a level at which they are merged. `passBytes` is the size of a full buffer. */
function levelBytes(level: number, passBytes: number): number {
  return passBytes / runsPerLevel ** (topLevel - level);
}

/**
 * The level of a new run. Half the size of a level is enough for the next one, because a merge drops outdated rows. A result just
 * below the size would otherwise be merged again with each new run.
 */
export function levelOf(bytes: number, passBytes: number): number {
  let level = 0;
  while (level < topLevel && bytes >= levelBytes(level, passBytes) / 2) level++;
  return level;
}

/** The number of the newest runs that must be merged now; 0 if none. Afterwards, no run has a lower level than a newer one. */
export function runsToMerge(runs: readonly Pick<Run, 'bytes' | 'level'>[], passBytes: number): number {
  const level = runs.at(-1)?.level ?? topLevel;
  const older = runs.slice(0, -1);
  const lower = older.length - 1 - older.findLastIndex((run) => run.level >= level);
  if (lower > 0) return lower + 1;
  const equal = runs.slice(runs.findLastIndex((run) => run.level !== level) + 1);
  if (level === topLevel || equal.length === 1) return 0;
  return equal.length >= runsPerLevel || bytesOf(equal) >= levelBytes(level, passBytes) ? equal.length : 0;
}

export function bytesOf(runs: readonly Pick<Run, 'bytes'>[]): number {
  return runs.reduce((sum, run) => sum + run.bytes, 0);
}
