import { type Alternating, formatAlternating } from './alternating-writes.ts';
import type { Cost } from './cost-watch.ts';
import { type Failovers, formatFailovers } from './failover.ts';
import type { Machine, Noise, SyncLatency } from './machine.ts';
import { type Measurement, median, type Summary } from './measurement.ts';
import { formatMirrorBurst, type MirrorBurst } from './mirror-burst.ts';
import { figure, textTable } from './text-table.ts';
import { type EtcdRun, isWrite, type OurRun, watchesCount, watchEventsPerSecond, type WatchRun } from './workloads.ts';

const watchesLine =
  `C1: ${figure(watchesCount)} watches on 100 environments; \`distinct\`: each on its own environment; ` +
  `\`delivery\`: on one environment, ${figure(watchEventsPerSecond)} events per second if possible, ` +
  'latency after the acknowledgement of the write.';

/** Number of cores used by other processes above which a result is marked. */
const disturbedCores = 0.3;

/** The goal for the 99th percentile of the event-loop delay, in milliseconds. */
const consensusDelayMsGoal = 20;

export interface EtcdResult {
  readonly run: EtcdRun;
  readonly summary: Summary;
}

export interface OurResult {
  readonly run: OurRun | WatchRun;
  readonly summary: Summary;
  /** Our result divided by the result of etcd in the same run. Null without etcd. */
  readonly ratio: number | null;
}

/** The complete result, as stored in .results/bench.json. */
export interface BenchReport {
  readonly machine: Machine;
  readonly rounds: number;
  readonly warmMs: number;
  readonly measureMs: number;
  /** Measured before the first round and after each round. */
  readonly noises: readonly Noise[];
  /** Empty without etcd. */
  readonly etcd: readonly EtcdResult[];
  readonly ours: readonly OurResult[];
  /** Null without W1 or without etcd. */
  readonly alternating: Alternating | null;
  /** Number of elections during the loads, which stop no member. */
  readonly elections: number;
  /** Null if they were not measured. */
  readonly failovers: Failovers | null;
  /** Null if it was not measured. */
  readonly mirrors: MirrorBurst | null;
}

/** Divides our result by the result of etcd in each round, and returns the median. */
export function ratioOf(
  run: Pick<OurRun, 'compares'>,
  ours: readonly Measurement[],
  etcd: readonly Measurement[] | undefined,
): number | null {
  if (etcd === undefined) return null;
  const compared = ({ p50Ms, p99Ms, ratePerSecond }: Measurement): number =>
    ({ p50: p50Ms, p99: p99Ms, rate: ratePerSecond })[run.compares];
  return median(ours.map((own, round) => compared(own) / compared(etcd[round]!)));
}

/** Formats the report as text. */
export function formatReport({
  machine,
  rounds,
  warmMs,
  measureMs,
  noises,
  etcd,
  ours,
  alternating,
  elections,
  failovers,
  mirrors,
}: BenchReport): string {
  return [
    '',
    `Three members and the clients on one machine: ${machine.cores} cores (${machine.cpu}), ${machine.memoryGib} GiB, kernel ${machine.kernel}, Node ${machine.node}.`,
    'Loopback, no TLS, fsync on. Values of 256 B (W4, R3: environments of 100 variables of 16 B, counted individually). 10,000 keys, or environments',
    'of one variable for each client process. Clients declare variables as not secret, except in `encrypted`. All calls go to the leader. `unary`:',
    'single gRPC calls from one process in Go; `SDK`: client processes in Node.js, one per connection.',
    `Medians of ${rounds} round(s); each load ${warmMs / 1000} s of warm-up and ${measureMs / 1000} s of measurement (warm-up × 5 for one call in flight, × 4 for other SDK writes).`,
    ...(ours.some(({ run }) => run.work === 'C1') ? [watchesLine] : []),
    ...noises.map(noiseLine),
    ...(etcd.length === 0 ? [] : ['\netcd 3.7.4\n', etcdTable(etcd)]),
    ...(ours.length === 0 ? [] : ['\nenv-cli\n', ourTable(ours), `\n${consensusLine(ours, elections)}`]),
    ...(alternating === null ? [] : [formatAlternating(alternating)]),
    ...(ours.some(({ run }) => isCostly(run)) ? ['\nA million writes, all members together\n', costTable(ours, etcd)] : []),
    ...(failovers === null ? [] : ['', formatFailovers(failovers)]),
    ...(mirrors === null ? [] : ['', formatMirrorBurst(mirrors)]),
    `\n*: other processes took more than ${disturbedCores} cores; repeat the run when the machine is quiet.`,
  ].join('\n');
}

function noiseLine({ at, load, preallocatedUs, growingUs }: Noise): string {
  return `${at}  load ${load.toFixed(1)}; fdatasync of 512 B: ${formatSyncLatency(preallocatedUs)} preallocated, ${formatSyncLatency(growingUs)} growing`;
}

function formatSyncLatency({ p50, p99 }: SyncLatency): string {
  return `${p50} µs (p99 ${p99})`;
}

function ourTable(results: readonly OurResult[]): string {
  return textTable(
    ['', 'in flight', 'connections', ...measuredHeading, 'consensus delay ms', 'against', 'ratio', 'goal'],
    results.map(({ run, summary, ratio }) => [
      run.id,
      ...loadCells(run),
      ...measuredCells(summary),
      figure(summary.consensusDelayMs),
      run.against === null ? '' : `${run.against} ${run.compares}`,
      figure(ratio ?? undefined),
      run.goal === null
        ? ''
        : `${run.compares === 'rate' ? '≥' : '≤'} ${run.goal.toLocaleString('en-US')}${run.against === null ? '/s' : ''}`,
    ]),
  );
}

function consensusLine(results: readonly OurResult[], elections: number): string {
  const longestMs = Math.max(...results.map(({ summary }) => summary.consensusDelayMs));
  const delay = `E1: event-loop delay of the consensus threads, p99: up to ${figure(longestMs)} ms (goal ≤ ${consensusDelayMsGoal})`;
  return `${delay}; elections without a fault: ${elections} (goal 0)`;
}

/** Whether the report shows what the operations of a run cost the members. */
function isCostly(run: OurRun | WatchRun): boolean {
  return 'operation' in run && isWrite(run.operation);
}

/** The cost of writes in both systems. */
function costTable(ours: readonly OurResult[], etcd: readonly EtcdResult[]): string {
  const rows = ours.flatMap(({ run, summary }) => {
    if (!isCostly(run)) return [];
    const other = etcd.find(({ run: { id } }) => id === run.against)?.summary.cost;
    const cells = (of: (cost: Cost) => number): string[] => {
      const [own, theirs] = [summary.cost, other].map((cost) => (cost ? of(cost) : Number.NaN)) as [number, number];
      return [own, theirs, own / theirs].map(figure);
    };
    return [[run.id, ...cells((cost) => cost.cpuSeconds), ...cells((cost) => cost.writtenMib)]];
  });
  return textTable(['', 'CPU seconds', 'etcd', 'ratio', 'MiB written', 'etcd', 'ratio'], rows);
}

function etcdTable(results: readonly EtcdResult[]): string {
  return textTable(
    ['', 'in flight', 'connections', ...measuredHeading],
    results.map(({ run, summary }) => [run.id, ...loadCells(run), ...measuredCells(summary)]),
  );
}

const measuredHeading = [
  'per second',
  'p50 ms',
  'p99 ms',
  'failed',
  'spread',
  'cores: members',
  'clients',
  'others',
  'members µs each',
];

function loadCells(run: { readonly inFlight: number; readonly connections: number }): string[] {
  return [String(run.inFlight), String(run.connections)];
}

function measuredCells({ ratePerSecond, p50Ms, p99Ms, failures, spread, rounds, cpu, cost }: Summary): string[] {
  return [
    figure(ratePerSecond),
    figure(p50Ms),
    figure(p99Ms),
    String(failures),
    rounds === 1 ? '–' : `${Math.round(spread * 100)} %`,
    figure(cpu?.members),
    figure(cpu?.clients),
    `${cpu !== null && cpu.others > disturbedCores ? '*' : ''}${figure(cpu?.others)}`,
    // The processor time of the members per operation. Other processes influence it least.
    figure(cost?.cpuSeconds),
  ];
}
