import { setTimeout as pause } from 'node:timers/promises';

import { type Client, connect } from '@env-cli/client';

import { LocalCluster } from '../../support/cluster.ts';
import { electionMs, recoveryMsMax } from './trial.ts';

/**
 * Number of clients that write concurrently, one write at a time each. With several clients, at least one notices the end of the
 * gap immediately.
 */
const writersCount = 8;
/** Duration of the load before the leader is killed. */
const warmMs = 1500;

/**
 * Kills the leader of three members under load, several times. Returns one gap for each kill: the time in milliseconds between
 * the last acknowledged write before it and the first one after it.
 */
export async function leaderKillGaps(count: number, report: (line: string) => void): Promise<number[]> {
  const cluster = await LocalCluster.start({
    flags: ['--heartbeat-interval=100ms', `--election-ticks=${electionMs / 100}`],
  });
  try {
    const gaps: number[] = [];
    for (let trial = 1; trial <= count; trial++) {
      gaps.push(await gapOf(cluster));
      report(`${trial}: ${gaps.at(-1)!.toFixed(0)} ms`);
    }
    return gaps;
  } finally {
    await cluster.close();
  }
}

async function gapOf(cluster: LocalCluster): Promise<number> {
  const clients = await Promise.all(
    Array.from({ length: writersCount }, () => connect(cluster.addresses, { timeoutMs: recoveryMsMax })),
  );
  const acknowledgedMs: number[] = [];
  let killedMs = Infinity;
  let isOver = false;
  const write = async (client: Client, writerIndex: number): Promise<void> => {
    for (let n = 0; !isOver; n++) {
      const startMs = performance.now();
      await client.environments.set(`gap/${writerIndex}`, { X: String(n) }, { createIfAbsent: true });
      acknowledgedMs.push(performance.now());
      // A write that started earlier can have been acknowledged by the previous leader.
      isOver ||= startMs > killedMs;
    }
  };
  try {
    const writers = Promise.all(clients.map(write));
    writers.catch(() => undefined);
    await pause(warmMs);
    const { leaderId } = await clients[0]!.cluster.status();
    killedMs = performance.now();
    await cluster.end(leaderId, 'SIGKILL');
    await writers;
    cluster.startMember(leaderId);
    await cluster.ready();
    const around = acknowledgedMs.filter((ms) => ms > killedMs - warmMs / 2);
    return Math.max(...around.slice(1).map((ms, i) => ms - around[i]!));
  } finally {
    isOver = true;
    await Promise.all(clients.map((client) => client.close()));
  }
}

export function medianOf(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}
