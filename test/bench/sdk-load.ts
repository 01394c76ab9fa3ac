import { ended, nextEvent, startClient } from './client-process.ts';
import { CostWatch } from './cost-watch.ts';
import { CpuWatch } from './cpu-watch.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import { type Load, measureOnce } from './load.ts';
import type { Measurement } from './measurement.ts';
import type { OurCluster } from './our-cluster.ts';
import type { SdkEvent, SdkCommand, SdkStart } from './sdk-messages.ts';
import { countsOf, type OurRun, type Times } from './workloads.ts';

type Measured = Extract<SdkEvent, { readonly kind: 'measured' }>;

/** Additional time that a client process may need, in milliseconds. */
const slackMs = 60_000;

/** Measures one load through the SDK after its warm-up. */
export async function loadBySdk(ours: OurCluster, run: OurRun, times: Times): Promise<Measurement> {
  return await measureOnce(await sdkLoad(ours, run), times);
}

/** Loads our members through the SDK, from separate client processes. */
export async function sdkLoad(ours: OurCluster, run: OurRun): Promise<Load> {
  const children = Array.from({ length: run.connections }, (_, index) => {
    const start: SdkStart = {
      addresses: ours.leaderAddress,
      build: ours.build,
      operation: run.operation,
      inFlight: Math.ceil(run.inFlight / run.connections),
      index,
    };
    return startClient('./sdk-child.ts', start);
  });
  const close = async (): Promise<void> => void (await Promise.all(children.map(ended)));
  try {
    await Promise.all(children.map((child) => nextEvent<SdkEvent, 'ready'>(child, 'ready', slackMs)));
  } catch (error) {
    await close();
    throw error;
  }
  const clientPids = children.flatMap((child) => child.pid ?? []);
  return {
    async measure(measureMs) {
      const [cpu, cost] = [new CpuWatch(ours.pids, clientPids), new CostWatch(ours.pids)];
      const results = children.map((child) => nextEvent<SdkEvent, 'measured'>(child, 'measured', measureMs + slackMs));
      for (const child of children) child.send({ measureMs } satisfies SdkCommand);
      const measured = await Promise.all(results);
      return { cpu: cpu.end(), cost: cost.end(countsOf(run.operation) * totalOf(measured)), ...combined(measured, run) };
    },
    close,
  };
}

/** Returns the number of measured calls. */
function totalOf(measured: readonly Measured[]): number {
  return measured.reduce((sum, { counts }) => sum + new LatencyHistogram(counts).total, 0);
}

function combined(measured: readonly Measured[], run: OurRun): Omit<Measurement, 'cpu' | 'cost'> {
  const histogram = new LatencyHistogram();
  let callsPerSecond = 0;
  for (const { counts, seconds } of measured) {
    histogram.add(counts);
    callsPerSecond += new LatencyHistogram(counts).total / seconds;
  }
  return {
    ratePerSecond: callsPerSecond * countsOf(run.operation),
    p50Ms: histogram.percentileMs(0.5),
    p99Ms: histogram.percentileMs(0.99),
    failures: measured.reduce((sum, { failures }) => sum + failures, 0),
    firstFailure: measured.find(({ firstFailure }) => firstFailure !== '')?.firstFailure ?? '',
  };
}
