import { setTimeout as pause } from 'node:timers/promises';

import { ended, nextEvent, startClient } from './client-process.ts';
import type { Window } from './cpu-profile.ts';
import { CpuWatch } from './cpu-watch.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import { MembersWatch } from './members-watch.ts';
import type { Measurement } from './measurement.ts';
import type { OurCluster } from './our-cluster.ts';
import type { SdkEvent, SdkCommand, SdkStart } from './sdk-messages.ts';
import { countsOf, type OurRun, type Times } from './workloads.ts';

type Measured = Extract<SdkEvent, { readonly kind: 'measured' }>;

/** Additional time that a client process may need, in milliseconds. */
const slackMs = 60_000;

/** Loads our members through the SDK, from separate client processes. */
export async function loadBySdk(ours: OurCluster, run: OurRun, times: Times): Promise<Measurement & { readonly window: Window }> {
  const children = Array.from({ length: run.connections }, (_, index) => {
    const start: SdkStart = {
      addresses: ours.cluster.addresses,
      build: ours.build,
      operation: run.operation,
      inFlight: Math.ceil(run.inFlight / run.connections),
      index,
    };
    return startClient('./sdk-child.ts', start);
  });
  try {
    await Promise.all(children.map((child) => nextEvent<SdkEvent, 'loading'>(child, 'loading', slackMs)));
    await pause(times.warmMs);
    const watch = new CpuWatch(
      ours.pids,
      children.flatMap((child) => child.pid ?? []),
    );
    const membersWatch = new MembersWatch(ours);
    const fromUs = nowUs();
    const results = children.map((child) => nextEvent<SdkEvent, 'measured'>(child, 'measured', times.measureMs + slackMs));
    const command: SdkCommand = { measureMs: times.measureMs };
    for (const child of children) child.send(command);
    const measured = await Promise.all(results);
    const [cpu, window] = [watch.end(), { fromUs, toUs: nowUs() }];
    const use = await membersWatch.end(countsOf(run.operation) * totalOf(measured));
    return { ...combined(measured, run), cpu, ...use, window };
  } finally {
    await Promise.all(children.map(ended));
  }
}

/** Returns the number of measured calls. */
function totalOf(measured: readonly Measured[]): number {
  return measured.reduce((sum, { counts }) => sum + new LatencyHistogram(counts).total, 0);
}

function combined(measured: readonly Measured[], run: OurRun): Omit<Measurement, 'cpu' | 'cost' | 'consensusDelayMs'> {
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

function nowUs(): number {
  return Number(process.hrtime.bigint() / 1000n);
}
