import { ended, nextEvent, startClient } from './client-process.ts';
import { CpuWatch } from './cpu-watch.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import type { Measurement } from './measurement.ts';
import { MembersWatch } from './members-watch.ts';
import type { OurCluster } from './our-cluster.ts';
import type { WatchClientCommand, WatchClientEvent, WatchClientStart } from './watch-messages.ts';
import { type Times, watchesCount, type WatchRun } from './workloads.ts';

/** Number of writes of each client that estimate the rate of events. */
const firstWrites = 200;
const startMsMax = 120_000;
const slackMs = 60_000;

interface Delivered {
  readonly events: number;
  readonly seconds: number;
  readonly histogram: LatencyHistogram;
}

/** Watches environments through the SDK, from separate client processes, and writes to them. */
export async function loadByWatches(ours: OurCluster, run: WatchRun, times: Times): Promise<Measurement> {
  const { connections, environments, eventsPerSecond } = run;
  const watchesPerEnvironment = watchesCount / environments;
  const children = Array.from({ length: connections }, (_, index) => {
    const start: WatchClientStart = {
      addresses: ours.cluster.addresses,
      build: ours.build,
      index,
      environments: environments / connections,
      watchesPerEnvironment,
      inFlight: Math.ceil(run.inFlight / connections),
    };
    return startClient('./watch-child.ts', start);
  });
  const deliver = async (command: WatchClientCommand): Promise<Delivered> => {
    const results = children.map((child) =>
      nextEvent<WatchClientEvent, 'delivered'>(child, 'delivered', times.measureMs * 20 + slackMs),
    );
    for (const child of children) child.send(command);
    const histogram = new LatencyHistogram();
    const all = await Promise.all(results);
    for (const { counts } of all) histogram.add(counts);
    return {
      events: all.reduce((sum, { events }) => sum + events, 0),
      seconds: Math.max(...all.map(({ seconds }) => seconds)),
      histogram,
    };
  };
  try {
    await Promise.all(children.map((child) => nextEvent<WatchClientEvent, 'watching'>(child, 'watching', startMsMax)));
    const writesPerSecond = eventsPerSecond === null ? null : eventsPerSecond / watchesPerEnvironment / connections;
    const writesIn = (ms: number, eventRate: number): number =>
      Math.max(1, Math.round((eventRate * ms) / 1000 / watchesPerEnvironment / connections));
    const rateOf = async (command: WatchClientCommand): Promise<number> => {
      const warm = await deliver(command);
      return warm.events / warm.seconds;
    };
    const firstRate = eventsPerSecond ?? (await rateOf({ writes: firstWrites, writesPerSecond }));
    const warmRate = await rateOf({ writes: writesIn(times.warmMs, firstRate), writesPerSecond });
    const writes = writesIn(times.measureMs, eventsPerSecond ?? warmRate);
    const cpuWatch = new CpuWatch(
      ours.pids,
      children.flatMap((child) => child.pid ?? []),
    );
    const membersWatch = new MembersWatch(ours);
    const { events, seconds, histogram } = await deliver({ writes, writesPerSecond });
    const cpu = cpuWatch.end();
    return {
      ratePerSecond: events / seconds,
      p50Ms: histogram.percentileMs(0.5),
      p99Ms: histogram.percentileMs(0.99),
      failures: 0,
      firstFailure: '',
      cpu,
      ...(await membersWatch.end(events)),
    };
  } finally {
    await Promise.all(children.map(ended));
  }
}
