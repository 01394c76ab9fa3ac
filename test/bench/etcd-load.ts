import { type BenchmarkFigures, benchmarkFigures } from './benchmark-figures.ts';
import { CostWatch } from './cost-watch.ts';
import { CpuWatch } from './cpu-watch.ts';
import { type EtcdCluster, readKey } from './etcd-cluster.ts';
import { loadEtcdWatches } from './etcd-watches.ts';
import { runGenerator } from './generator-run.ts';
import type { Load } from './load.ts';
import type { Measurement } from './measurement.ts';
import { variablesPerLargeWrite, type EtcdRun } from './workloads.ts';

/** Number of calls per concurrent call while the rate is unknown, and its limits. */
const warmCalls = { each: 40, min: 500, max: 20_000 } as const;
const callsMax = 2_000_000;
const keysCount = 10_000;

const commands: Record<
  Exclude<EtcdRun['command'], 'watch' | 'watch-latency'>,
  { readonly args: readonly string[]; readonly counts: number }
> = {
  put: { args: ['put', '--key-size=16', '--val-size=256', '--sequential-keys', `--key-space-size=${keysCount}`], counts: 1 },
  'txn-put': {
    args: [
      'txn-put',
      '--key-size=16',
      '--val-size=16',
      `--txn-ops=${variablesPerLargeWrite}`,
      `--key-space-size=${keysCount * 10}`,
    ],
    counts: variablesPerLargeWrite,
  },
  'range-linearizable': { args: ['range', readKey, '--consistency=l'], counts: 1 },
  'range-serializable': { args: ['range', readKey, '--consistency=s'], counts: 1 },
};

/** Loads the leader of etcd with its own load generator. That needs a number of calls, which follows from the previous rate. */
export function etcdLoad(cluster: EtcdCluster, benchmark: string, run: EtcdRun): Load {
  const { command } = run;
  let rate: number | null = null;
  return {
    async measure(durationMs) {
      const measured = await (command === 'watch' || command === 'watch-latency'
        ? loadEtcdWatches(cluster, benchmark, { ...run, command, rate }, durationMs)
        : loadEtcdCalls(cluster, benchmark, { ...run, command, rate }, durationMs));
      rate = measured.ratePerSecond;
      return measured;
    },
    close: async () => undefined,
  };
}

async function loadEtcdCalls(
  cluster: EtcdCluster,
  benchmark: string,
  run: EtcdRun & { readonly command: keyof typeof commands; readonly rate: number | null },
  measureMs: number,
): Promise<Measurement> {
  const { args, counts } = commands[run.command];
  const call = async (total: number): Promise<BenchmarkFigures> =>
    benchmarkFigures(
      await runGenerator(
        benchmark,
        [
          ...args,
          `--endpoints=${cluster.endpoints}`,
          '--target-leader',
          '--precise',
          `--clients=${run.inFlight}`,
          `--conns=${run.connections}`,
          `--total=${total}`,
        ],
        measureMs * 20 + 30_000,
      ),
    );
  const wanted =
    run.rate === null ? Math.min(warmCalls.max, run.inFlight * warmCalls.each) : (run.rate * measureMs) / 1000 / counts;
  const total = Math.max(warmCalls.min, Math.min(callsMax, Math.round(wanted)));
  const watch = new CpuWatch(cluster.pids);
  const costWatch = new CostWatch(cluster.pids);
  const { callsPerSecond, p50Ms, p99Ms } = await call(total);
  const cost = costWatch.end(total * counts);
  const failures = { failures: 0, firstFailure: '' };
  return {
    ratePerSecond: callsPerSecond * counts,
    p50Ms,
    p99Ms,
    ...failures,
    cpu: watch.end(),
    cost,
  };
}
