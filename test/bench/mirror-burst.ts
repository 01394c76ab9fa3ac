import { readFileSync } from 'node:fs';

import type { Client } from '@env-cli/client';

import { sdkOf } from './build.ts';
import type { Measurement } from './measurement.ts';
import type { OurCluster } from './our-cluster.ts';
import { randomValues, variableBytes } from './payload.ts';
import { loadBySdk } from './sdk-load.ts';
import { startSlowConsul } from './slow-consul.ts';
import { figure } from './text-table.ts';
import { ourRuns, type Times, timesOf } from './workloads.ts';

/** Number of environments that are due at the same time. */
const dueCount = 100_000;
const responseMs = 50;
const seedInFlight = 512;
const waitMsMax = 600_000;
const pollMs = 200;

/** The result of {@link measureMirrorBurst}. */
export interface MirrorBurst {
  /** Number of environments that were due at the same time. */
  readonly environments: number;
  /** Deliveries per second, from the start of the mirror to the last report. */
  readonly ratePerSecond: number;
  /** Highest number of concurrent calls to the target. */
  readonly inFlightMax: number;
  /** Growth of the leader's highest memory use during the burst, in MiB. */
  readonly memoryMib: number;
  /** Rate of strong writes during the burst, as a share of their rate without it. */
  readonly writeShare: number;
  /**
   * Processor time of the members for each strong write without the burst, as a share of that during the burst. Other processes
   * influence it less than a rate. Null if it is unknown.
   */
  readonly writeCpuShare: number | null;
}

/** Delivers many environments to a target that responds after 50 ms, while clients write. */
export async function measureMirrorBurst(
  start: (env: Readonly<Record<string, string>>) => Promise<OurCluster>,
  times: Times,
): Promise<MirrorBurst> {
  const run = ourRuns.find(({ id }) => id === 'W3 SDK')!;
  const target = await startSlowConsul(responseMs);
  const ours = await start({ CONSUL_HTTP_ADDR: target.url });
  const { connect } = await sdkOf(ours.build);
  const client = await connect(ours.cluster.addresses, { timeoutMs: 60_000 });
  try {
    await seed(client, dueCount);
    await client.mirrors.create({
      name: 'burst',
      prefix: 'burst/',
      target: { provider: 'consul-kv', callsPerSecond: 100_000 },
    });
    // The members add all environments to the outbox before the measurement.
    await client.mirrors.pause('burst');
    await allPending(client, dueCount);
    // The second load needs no long warm-up, because the members have just run the first one.
    const alone = await loadBySdk(ours, run, timesOf(run, times));
    const leader = ours.cluster.member(ours.leaderId).process!.pid!;
    const memoryBefore = peakMemoryMib(leader);
    const beganMs = performance.now();
    await client.mirrors.resume('burst');
    const together = await loadBySdk(ours, run, times);
    const { behind } = await client.mirrors.wait({ names: ['burst'], timeoutMs: waitMsMax });
    const seconds = (performance.now() - beganMs) / 1_000;
    const { values, inFlightMax } = await target.stats(
      Array.from({ length: dueCount }, (_, index) => `env-cli/${nameOf(index)}/VALUE`),
    );
    const delivered = values.filter((value) => value !== null).length;
    if (behind.length > 0 || delivered < dueCount)
      throw new Error(`only ${delivered} of ${dueCount} environments were delivered`);
    return {
      environments: dueCount,
      ratePerSecond: dueCount / seconds,
      inFlightMax,
      memoryMib: peakMemoryMib(leader) - memoryBefore,
      writeShare: together.ratePerSecond / alone.ratePerSecond,
      writeCpuShare: alone.cpu === null || together.cpu === null ? null : cpuOfWrite(alone) / cpuOfWrite(together),
    };
  } finally {
    await client.close();
    await ours.cluster.close();
    target.close();
  }
}

function cpuOfWrite({ cpu, ratePerSecond }: Measurement): number {
  return (cpu?.members ?? 0) / ratePerSecond;
}

export function formatMirrorBurst(burst: MirrorBurst): string {
  const { environments, ratePerSecond, inFlightMax, memoryMib, writeShare, writeCpuShare } = burst;
  const deliveries = `M1: ${environments} environments to a mirror that responds after ${responseMs} ms: ${figure(ratePerSecond)} per second`;
  const limits = `up to ${inFlightMax} calls in flight, ${figure(memoryMib)} MiB more memory`;
  const byCpu = writeCpuShare === null ? '' : ` (${Math.round(writeCpuShare * 100)} % by processor time)`;
  return `${deliveries}, ${limits}, strong writes at ${Math.round(writeShare * 100)} % of their rate${byCpu}`;
}

async function seed(client: Client, count: number): Promise<void> {
  const [value] = randomValues(1, variableBytes);
  let next = 0;
  const writer = async (): Promise<void> => {
    while (next < count) {
      await client.environments.set(nameOf(next++), { VALUE: value! }, { createIfAbsent: true });
    }
  };
  await Promise.all(Array.from({ length: seedInFlight }, writer));
}

/** Waits until nearly all environments are pending. Some were delivered before the mirror was paused. */
async function allPending(client: Client, environments: number): Promise<void> {
  const untilMs = performance.now() + waitMsMax;
  while (performance.now() < untilMs) {
    const { mirrors } = await client.mirrors.list();
    if ((mirrors[0]?.pendingCount ?? 0) > environments * 0.9) return;
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
  throw new Error('the members did not add all environments to the outbox in time');
}

function nameOf(index: number): string {
  return `burst/${String(index).padStart(6, '0')}`;
}

export function peakMemoryMib(pid: number): number {
  return Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024;
}
