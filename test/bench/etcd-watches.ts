import { type BenchmarkFigures, benchmarkFigures, partOf } from './benchmark-figures.ts';
import { CostWatch } from './cost-watch.ts';
import { CpuWatch } from './cpu-watch.ts';
import type { EtcdCluster } from './etcd-cluster.ts';
import { runGenerator } from './generator-run.ts';
import type { Measurement } from './measurement.ts';
import { type EtcdRun, watchesCount, watchEventsPerSecond } from './workloads.ts';

const streamsCount = 10;
/** Number of puts while the rate is unknown. */
const warmPuts = 2000;

/** Loads the leader of etcd with watches from its own load generator. */
export async function loadEtcdWatches(
  cluster: EtcdCluster,
  benchmark: string,
  run: EtcdRun & { readonly command: 'watch' | 'watch-latency'; readonly rate: number | null },
  measureMs: number,
): Promise<Measurement> {
  const watchesPerStream = watchesCount / streamsCount;
  const isFixedRate = run.command === 'watch-latency';
  const keysCount = run.watchedKeys ?? 1;
  const watchesPerKey = watchesCount / keysCount;
  const args = isFixedRate
    ? [`--watchers-per-stream=${watchesPerStream}`, `--put-rate=${watchEventsPerSecond / watchesPerKey}`, '--val-size=16']
    : [
        `--watch-per-stream=${watchesPerStream}`,
        `--watched-key-total=${keysCount}`,
        `--key-space-size=${keysCount}`,
        '--sequential-keys',
      ];
  const call = async (puts: number): Promise<BenchmarkFigures> => {
    const output = await runGenerator(
      benchmark,
      [
        run.command,
        ...args,
        '--key-size=16',
        `--streams=${streamsCount}`,
        `--put-total=${puts}`,
        `--endpoints=${cluster.endpoints}`,
        '--target-leader',
        '--precise',
        `--clients=${run.inFlight}`,
        `--conns=${run.connections}`,
      ],
      measureMs * 20 + 60_000,
    );
    if (!isFixedRate) return benchmarkFigures(partOf(output, 'Watch events received summary'));
    // The summary of the events is created after the load. The one of the puts ends with the last event.
    const { callsPerSecond } = benchmarkFigures(partOf(output, 'Put summary'));
    return { ...benchmarkFigures(partOf(output, 'Watch events summary')), callsPerSecond: callsPerSecond * watchesPerKey };
  };
  const putsIn = (ms: number, eventRate: number): number => Math.max(1, Math.round((eventRate * ms) / 1000 / watchesPerKey));
  const rate = isFixedRate ? watchEventsPerSecond : run.rate;
  const puts = rate === null ? warmPuts : putsIn(measureMs, rate);
  const watch = new CpuWatch(cluster.pids);
  const costWatch = new CostWatch(cluster.pids);
  const { callsPerSecond, p50Ms, p99Ms } = await call(puts);
  return {
    ratePerSecond: callsPerSecond,
    p50Ms: isFixedRate ? p50Ms : Number.NaN,
    p99Ms: isFixedRate ? p99Ms : Number.NaN,
    failures: 0,
    firstFailure: '',
    cpu: watch.end(),
    cost: costWatch.end(puts * watchesPerKey),
  };
}
