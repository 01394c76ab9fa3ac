import { type Failovers, formatFailovers } from './failover.ts';
import type { Machine, Noise, SyncLatency } from './machine.ts';
import { type Measurement, median, summary } from './measurement.ts';
import { formatMirrorBurst, type MirrorBurst } from './mirror-burst.ts';
import { figure, textTable } from './text-table.ts';
import type { LineResult, Side } from './turns.ts';
import { type Line, vaultVersion } from './workloads.ts';

/** Number of cores used by other processes above which a result is marked. */
const disturbedCores = 0.3;

/** The complete result, as stored in .results/bench.json. */
export interface BenchReport {
  readonly machine: Machine;
  readonly rounds: number;
  readonly warmMs: number;
  readonly measureMs: number;
  /** The directories of the other builds. */
  readonly against: string | null;
  readonly third: string | null;
  /** Measured at the start, and after the lines of each peer. */
  readonly noises: Noise[];
  readonly lines: LineResult[];
  /** E1, and the contents of the audit logs. */
  readonly checks: string[];
  readonly failovers: Partial<Record<Side, Failovers>>;
  readonly mirrors: Partial<Record<Side, MirrorBurst>>;
  readonly errors: string[];
}

export const sides: readonly Side[] = ['ours', 'other', 'third', 'peer'];

export function sideName(side: Side, run?: Line): string {
  const peer = run?.against === 'vault' ? `Vault ${vaultVersion}` : 'etcd 3.7.4';
  return { ours: 'env-cli', other: 'the other build', third: 'the third build', peer }[side];
}

/** The compared values. Processor times are for one operation; other processes influence them least. */
const values = {
  rate: ({ ratePerSecond }) => ratePerSecond,
  p50: ({ p50Ms }) => p50Ms,
  p99: ({ p99Ms }) => p99Ms,
  membersUs: ({ cost }) => cost?.cpuSeconds ?? Number.NaN,
  clientsUs: ({ cost, cpu }) => (cost && cpu ? (cost.cpuSeconds * cpu.clients) / cpu.members : Number.NaN),
  totalUs: (round): number => values.membersUs(round) + values.clientsUs(round),
} satisfies Record<string, (round: Measurement) => number>;

/** Divides our value by that of another side, in each round. */
export function ratiosOf({ rounds }: LineResult, side: Side, value: keyof typeof values): number[] {
  return rounds[side].map((theirs, round) => values[value](rounds.ours[round]!) / values[value](theirs));
}

/** Formats the report as text. */
export function formatReport(report: BenchReport): string {
  const { machine, rounds, measureMs, against, third, noises, checks, failovers, mirrors, errors } = report;
  const lines = report.lines.toSorted((a, b) => a.run.work.localeCompare(b.run.work));
  return [
    '',
    `Three members and the clients on one machine: ${machine.cores} cores (${machine.cpu}), ${machine.memoryGib} GiB, kernel ${machine.kernel}, Node ${machine.node}.`,
    `Medians of ${rounds} round(s) of ${measureMs / 1000} s for each system, in turn. docs/reference/performance.md describes the lines and the method.`,
    ...(against === null ? [] : [`The other build is ${against}.`]),
    ...(third === null ? [] : [`The third build is ${third}.`]),
    ...noises.map(noiseLine),
    ...measuredTable(lines),
    ...ratioTable(lines, 'peer'),
    ...ratioTable(lines, 'other'),
    ...ratioTable(lines, 'third'),
    '',
    ...checks,
    ...ofBuilds(failovers, formatFailovers, {
      'pause after SIGKILL': ({ killedMs }) => median(killedMs),
      'pause after SIGTERM': ({ stoppedMs }) => median(stoppedMs),
    }),
    ...ofBuilds(mirrors, formatMirrorBurst, { rate: ({ ratePerSecond }) => ratePerSecond }),
    ...errors.map((error) => `\nFAILED: ${error}`),
  ].join('\n');
}

function noiseLine({ at, load, preallocatedUs, growingUs }: Noise): string {
  return `${at}  load ${load.toFixed(1)}; fdatasync of 512 B: ${formatSyncLatency(preallocatedUs)} preallocated, ${formatSyncLatency(growingUs)} growing`;
}

function formatSyncLatency({ p50, p99 }: SyncLatency): string {
  return `${p50} µs (p99 ${p99})`;
}

function measuredTable(lines: readonly LineResult[]): string[] {
  if (lines.length === 0) return [];
  const heading = ['', '', 'per second', 'p50 ms', 'p99 ms', 'failed', 'spread', 'µs each: members', 'clients', 'both'];
  const rows = lines.flatMap(({ run, rounds, writtenMib }) =>
    sides
      .filter((side) => rounds[side].length > 0)
      .map((side) => [side === 'ours' ? run.id : '', sideName(side, run), ...measuredCells(rounds[side], writtenMib?.[side])]),
  );
  return [
    '',
    textTable([...heading, 'MiB per million', 'other cores'], rows),
    `*: other processes took more than ${disturbedCores} cores; repeat the run when the machine is quiet.`,
  ];
}

function measuredCells(rounds: readonly Measurement[], writtenMib: number | undefined): string[] {
  const { ratePerSecond, p50Ms, p99Ms, failures, spread, cpu } = summary(rounds);
  return [
    ...[ratePerSecond, p50Ms, p99Ms].map(figure),
    String(failures),
    rounds.length === 1 ? '–' : `${Math.round(spread * 100)} %`,
    ...[values.membersUs, values.clientsUs, values.totalUs].map((value) => figure(median(rounds.map(value)))),
    figure(writtenMib),
    `${cpu !== null && cpu.others > disturbedCores ? '*' : ''}${figure(cpu?.others)}`,
  ];
}

function ratioTable(lines: readonly LineResult[], side: Exclude<Side, 'ours'>): string[] {
  const rows = lines
    .filter(({ rounds }) => rounds[side].length > 0)
    .map((line) => {
      const { id, compares, goal } = line.run;
      const ratios = ratiosOf(line, side, compares);
      return [
        id,
        compares,
        figure(median(ratios)),
        `${figure(Math.min(...ratios))} to ${figure(Math.max(...ratios))}`,
        ...(['rate', 'membersUs', 'totalUs'] as const).map((value) => figure(median(ratiosOf(line, side, value)))),
        goal === null ? '' : `${compares === 'rate' ? '≥' : '≤'} ${goal}`,
      ];
    });
  const heading = [
    '',
    'compares',
    'ratio',
    'range',
    'rate',
    'processor time: members',
    'with clients',
    ...(side === 'peer' ? ['goal'] : []),
  ];
  const title = `env-cli divided by ${side === 'peer' ? 'Vault (P) or etcd' : sideName(side)}`;
  return rows.length === 0 ? [] : [`\n${title}\n`, textTable(heading, rows)];
}

/** The result of each build, and the ratios of some of its figures. */
function ofBuilds<Result>(
  { ours, ...others }: Partial<Record<Side, Result>>,
  format: (result: Result) => string,
  figures: Readonly<Record<string, (result: Result) => number>>,
): string[] {
  if (ours === undefined) return [];
  const compared = Object.entries(others).flatMap(([side, other]) => {
    const ratios = Object.entries(figures).map(([name, of]) => `${name} ${figure(of(ours) / of(other))}`);
    const name = sideName(side as Side);
    return [`\nWith ${name}:`, format(other), `env-cli divided by ${name}: ${ratios.join(', ')}`];
  });
  return ['', format(ours), ...compared];
}
