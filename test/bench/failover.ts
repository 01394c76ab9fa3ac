import { setTimeout as pause } from 'node:timers/promises';

import { sdkOf } from './build.ts';
import type { EtcdCluster } from './etcd-cluster.ts';
import { randomValues, variableBytes } from './payload.ts';
import { median } from './measurement.ts';
import type { OurCluster } from './our-cluster.ts';
import { figure, textTable } from './text-table.ts';

/** Interval between two writes in milliseconds. A write does not wait for the previous one. */
const writeIntervalMs = 5;
/** Time in milliseconds for which writes flow before a stop, and after the longest pause. */
const observedMs = 1_000;
/** Maximum time in milliseconds without an acknowledged write. */
const pauseMsMax = 60_000;

/** A cluster whose leader can be stopped. */
export interface Stoppable {
  write(value: string): Promise<unknown>;
  /** Sends a signal to the leader. Returns a function that starts it again and waits until it is ready. */
  stopLeader(signal: NodeJS.Signals): Promise<() => Promise<void>>;
}

/** The longest times without an acknowledged write after the leader was stopped, in milliseconds. */
export interface Failovers {
  readonly etcdKilledMs: readonly number[];
  readonly killedMs: readonly number[];
  readonly stoppedMs: readonly number[];
}

/** Stops the leader several times while a client writes. Returns the longest pause in the acknowledgements after each stop. */
export async function measurePauses(cluster: Stoppable, signal: NodeJS.Signals, rounds: number): Promise<number[]> {
  const values = randomValues(100, variableBytes);
  const pausesMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await cluster.write(values[0]!);
    let lastMs = performance.now();
    let longestMs = 0;
    let resumedMs = 0;
    let count = 0;
    const write = async (): Promise<void> => {
      try {
        await cluster.write(values[count++ % values.length]!);
      } catch {
        // A later write succeeds.
        return;
      }
      const nowMs = performance.now();
      if (nowMs - lastMs > longestMs) resumedMs = nowMs;
      longestMs = Math.max(longestMs, nowMs - lastMs);
      lastMs = nowMs;
    };
    const timer = setInterval(() => void write(), writeIntervalMs);
    try {
      await pause(observedMs);
      longestMs = 0;
      const restart = await cluster.stopLeader(signal);
      resumedMs = performance.now();
      const flowingMs = (): number => lastMs - resumedMs;
      while (flowingMs() < observedMs) {
        if (performance.now() - lastMs > pauseMsMax)
          throw new Error('the cluster accepts no writes after its leader was stopped');
        await pause(writeIntervalMs);
      }
      pausesMs.push(longestMs);
      await restart();
    } finally {
      clearInterval(timer);
    }
  }
  return pausesMs;
}

export function stoppableEtcd(cluster: EtcdCluster): Stoppable {
  return { write: (value) => cluster.putAnywhere('failover', value), stopLeader: (signal) => cluster.stopLeader(signal) };
}

/** Measures our members with a client of its own. */
export async function measureOurs({ cluster, build }: OurCluster, signal: NodeJS.Signals, rounds: number): Promise<number[]> {
  const { connect } = await sdkOf(build);
  const client = await connect(cluster.addresses, { timeoutMs: pauseMsMax });
  try {
    const stoppable: Stoppable = {
      write: (value) => client.environments.set('failover', { VALUE: value }, { createIfAbsent: true }),
      stopLeader: async (kind) => {
        const { leaderId } = await client.cluster.status();
        cluster.signal(leaderId, kind);
        return async () => {
          await cluster.exited(leaderId);
          cluster.startMember(leaderId);
          await cluster.ready();
        };
      },
    };
    return await measurePauses(stoppable, signal, rounds);
  } finally {
    await client.close();
  }
}

/** The median and the range. */
function cells(ms: readonly number[]): string[] {
  return ms.length === 0 ? ['–', '–'] : [figure(median(ms)), `${figure(Math.min(...ms))} to ${figure(Math.max(...ms))}`];
}

/** Formats the pauses as text. */
export function formatFailovers({ etcdKilledMs, killedMs, stoppedMs }: Failovers): string {
  const ratio = etcdKilledMs.length === 0 ? '–' : figure(median(killedMs) / median(etcdKilledMs));
  return [
    'Longest time in ms without an acknowledged write after the leader was stopped. One write starts every 5 ms. Election timeout: 1 s.\n',
    textTable(
      ['', 'median', 'range', 'ratio', 'goal'],
      [
        ['F1 etcd, SIGKILL', ...cells(etcdKilledMs), '', ''],
        ['F1 env-cli, SIGKILL', ...cells(killedMs), ratio, '≤ 0.3'],
        ['F1 env-cli, SIGTERM', ...cells(stoppedMs), '', '≤ 50 ms'],
      ],
    ),
  ].join('\n');
}
