import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import type { Cost } from './cost-watch.ts';
import { figure, textTable } from './text-table.ts';

/** The speed of one kind of call. The cost shows more than the rate if other programs run on the machine. */
export interface Speed {
  readonly perSecond: number;
  readonly cost: Cost | null;
}

/** The speed of random calls with a number of environments. */
export interface SpeedAt {
  readonly environments: number;
  readonly writes: Speed;
  readonly reads: Speed;
}

/** The import of a part of the environments. */
export interface Part extends Speed {
  /** Number of environments after it. */
  readonly environments: number;
}

/** The results of `--scale`. A measurement is missing until it is made. */
export interface ScaleResult {
  /** With 10,000 environments, and with all. */
  readonly speeds: SpeedAt[];
  readonly parts: Part[];
  /** Each row of the report: what was measured, and the result as text. */
  readonly rows: (readonly [string, string])[];
}

export function formatScale({ speeds, parts, rows }: ScaleResult): string {
  const [few, many] = speeds;
  const heading = ['', 'environments', 'per second', 'members µs each', 'written KiB each'];
  const lines = [
    ...parts.map((part) => ['import', part.environments.toLocaleString('en'), ...speedCells(part)]),
    ...speeds.map(({ environments, writes }) => ['random writes', environments.toLocaleString('en'), ...speedCells(writes)]),
    ...speeds.map(({ environments, reads }) => ['random reads', environments.toLocaleString('en'), ...speedCells(reads)]),
  ];
  const ratio = (kind: 'writes' | 'reads'): string =>
    figure((many?.[kind].perSecond ?? Number.NaN) / (few?.[kind].perSecond ?? 1));
  const ratios =
    many === undefined
      ? []
      : [
          [`rate with all environments ÷ with few: writes`, ratio('writes')],
          ['the same: reads', ratio('reads')],
        ];
  return [textTable(heading, lines), '', textTable(['', 'result'], [...rows, ...ratios])].join('\n');
}

function speedCells({ perSecond, cost }: Speed): string[] {
  return [figure(perSecond), figure(cost?.cpuSeconds), figure(cost === null ? undefined : (cost.writtenMib * 1024) / 1e6)];
}

export function gib(bytes: number): string {
  return bytes < 2 ** 30 ? `${figure(bytes / 2 ** 20)} MiB` : `${figure(bytes / 2 ** 30)} GiB`;
}

/** Memory of a process without files, in bytes. */
export function anonymousBytes(pid: number): number {
  return Number(/^Anonymous:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]) * 1024;
}

/** Disk space of a directory, in bytes. */
export function diskBytes(directory: string): number {
  return readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .reduce(
      (sum, entry) => sum + (statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.blocks ?? 0) * 512,
      0,
    );
}
