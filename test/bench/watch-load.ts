import { ended, nextEvent, startClient } from './client-process.ts';
import { CostWatch } from './cost-watch.ts';
import { CpuWatch } from './cpu-watch.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import type { Load } from './load.ts';
import type { OurCluster } from './our-cluster.ts';
import type { WatchClientCommand, WatchClientEvent, WatchClientStart } from './watch-messages.ts';
import { watchesCount, type WatchRun } from './workloads.ts';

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
export async function watchLoad(ours: OurCluster, run: WatchRun): Promise<Load> {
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
  const deliver = async (command: WatchClientCommand, expectedMs = 0): Promise<Delivered> => {
    const results = children.map((child) =>
      nextEvent<WatchClientEvent, 'delivered'>(child, 'delivered', expectedMs * 20 + slackMs),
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
  const close = async (): Promise<void> => void (await Promise.all(children.map(ended)));
  try {
    await Promise.all(children.map((child) => nextEvent<WatchClientEvent, 'watching'>(child, 'watching', startMsMax)));
  } catch (error) {
    await close();
    throw error;
  }
  const clientPids = children.flatMap((child) => child.pid ?? []);
  const writesPerSecond = eventsPerSecond === null ? null : eventsPerSecond / watchesPerEnvironment / connections;
  let last: Delivered | undefined;
  return {
    async measure(durationMs) {
      const rate = eventsPerSecond ?? rateOf(last ?? (await deliver({ writes: firstWrites, writesPerSecond })));
      const writes = Math.max(1, Math.round((rate * durationMs) / 1000 / watchesPerEnvironment / connections));
      const [cpu, cost] = [new CpuWatch(ours.pids, clientPids), new CostWatch(ours.pids)];
      last = await deliver({ writes, writesPerSecond }, durationMs);
      return {
        ratePerSecond: rateOf(last),
        p50Ms: last.histogram.percentileMs(0.5),
        p99Ms: last.histogram.percentileMs(0.99),
        failures: 0,
        firstFailure: '',
        cpu: cpu.end(),
        cost: cost.end(last.events),
      };
    },
    close,
  };
}

function rateOf({ events, seconds }: Delivered): number {
  return events / seconds;
}
