import type { ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

import type { Client } from '@env-cli/client';

import { ended, nextEvent, startClient } from './client-process.ts';
import { type CpuShares, CpuWatch } from './cpu-watch.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import {
  groupedEnvironmentName,
  groupsCount,
  machineTimeMs,
  type ManyWatchesCommand,
  type ManyWatchesEvent,
  type ManyWatchesStart,
  watchesPerConnection,
} from './many-watches-messages.ts';
import { MembersWatch } from './members-watch.ts';
import type { BenchOptions } from './options.ts';
import { anonymousBytes } from './scale-result.ts';
import { figure, textTable } from './text-table.ts';
import { leaderTerm, measureWatched, replyMsMax, type WatchedCluster } from './watchers.ts';

const connections = 1000;
const changesPerSecond = 100;
const watchesPerChange = connections / groupsCount;
const environmentsCount = groupsCount * watchesPerConnection;
/** The writes continue for this time after the loss of the member. */
const lossMs = 45_000;

type Load = Pick<BenchOptions, 'warmMs' | 'measureMs'>;

/** The result of line C2. */
interface ManyWatches {
  /** From the first connection until the cluster has accepted all watches. */
  readonly startSeconds: number;
  /** For each event: from the time at which its write was due. */
  readonly latencies: LatencyHistogram;
  readonly interruptions: number;
  /** After `kill -9` of the leader, which has all watches. One election is necessary. */
  readonly loss: Readonly<Record<'seconds' | 'interruptions' | 'elections', number>>;
  readonly consensus: MembersWatch;
  readonly cpu: CpuShares | null;
  /** Each row has a moment and the anonymous memory of the members, the leader first. */
  readonly memory: readonly (readonly string[])[];
}

/**
 * Changes secrets of random environments at a fixed rate, while many connections watch them, in the production configuration. Returns the
 * report. Rejects if an event is missing.
 */
export function measureManyWatches(directory: string, options: Load & Pick<BenchOptions, 'against'>): Promise<string> {
  return measureWatched(directory, { ...options, services: connections }, async (watched) =>
    format(await measure(watched, options)),
  );
}

async function measure({ build, cluster, admin, caFile, tokens }: WatchedCluster, times: Load): Promise<ManyWatches> {
  await Promise.all(Array.from({ length: environmentsCount }, (_, n) => write(admin, n, 0)));
  // All connections go to the leader, which is the worst case.
  const { leaderId } = await admin.cluster.status();
  const members = cluster.members.toSorted((a, b) => Number(b.id === leaderId) - Number(a.id === leaderId));
  const pids = members.map((member) => member.process!.pid!);
  const memoryAt = (moment: string): string[] => [moment, ...pids.map((pid) => figure(anonymousBytes(pid) / 2 ** 20))];
  const memory = [memoryAt('without watches')];
  const consensus = new MembersWatch({ cluster });
  await consensus.sample();

  const addresses = members.map(({ apiAddress }) => apiAddress);
  const child = startClient('./many-watches-child.ts', { addresses, caFile, build } satisfies ManyWatchesStart);
  try {
    await nextEvent(child, 'ready', replyMsMax);
    const beganMs = performance.now();
    child.send({ kind: 'watch', tokens } satisfies ManyWatchesCommand);
    await nextEvent(child, 'watching', replyMsMax);
    const startSeconds = (performance.now() - beganMs) / 1000;

    await deliver(admin, child, times.warmMs);
    memory.push(memoryAt('at the start'));
    const cpuWatch = new CpuWatch(pids, [child.pid!]);
    const { counts, interruptions } = await deliver(admin, child, times.measureMs);
    const cpu = cpuWatch.end();
    memory.push(memoryAt('at the end'));
    await consensus.sample();

    const term = await leaderTerm(admin);
    const lostMs = machineTimeMs();
    await cluster.end(leaderId, 'SIGKILL');
    const after = await deliver(admin, child, lossMs);
    const loss = {
      seconds: (after.caughtUpMs - lostMs) / 1000,
      interruptions: after.interruptions - interruptions,
      elections: (await leaderTerm(admin)) - term,
    };
    return { startSeconds, loss, latencies: new LatencyHistogram(counts), interruptions, consensus, cpu, memory };
  } finally {
    await ended(child);
  }
}

function write(writer: Client, environment: number, dueMs: number): Promise<unknown> {
  const variables = { DUE: { value: dueMs.toFixed(3).padStart(64, '0'), secret: true } };
  return writer.environments.set(groupedEnvironmentName(environment), variables, { createIfAbsent: true });
}

/** No write waits for another one, so a slow cluster does not reduce the load. */
async function deliver(
  writer: Client,
  child: ChildProcess,
  durationMs: number,
): Promise<Extract<ManyWatchesEvent, { readonly kind: 'collected' }>> {
  const writes = Array.from({ length: Math.ceil((durationMs * changesPerSecond) / 1000) }, async (_, n) => {
    const delayMs = (n * 1000) / changesPerSecond;
    const dueMs = machineTimeMs() + delayMs;
    await pause(delayMs);
    await write(writer, randomInt(environmentsCount), dueMs);
  });
  child.send({ kind: 'collect', events: writes.length * watchesPerChange } satisfies ManyWatchesCommand);
  const [collected] = await Promise.all([
    nextEvent<ManyWatchesEvent, 'collected'>(child, 'collected', durationMs + replyMsMax),
    ...writes,
  ]);
  return collected;
}

function format({ startSeconds, latencies, interruptions, loss, consensus, cpu, memory }: ManyWatches): string {
  const [p50, p99, max] = [0.5, 0.99, 1].map((share) => figure(latencies.percentileMs(share)));
  return [
    `C2: ${figure(connections * watchesPerConnection)} watches on ${connections} connections, established in ${figure(startSeconds)} s`,
    `All ${latencies.total} events arrived: p50 ${p50} ms, p99 ${p99} ms (goal: below 500 ms), maximum ${max} ms`,
    `${interruptions} interrupted watches`,
    consensus.format(),
    `Busy cores: members ${figure(cpu?.members)}, clients ${figure(cpu?.clients)}, others ${figure(cpu?.others)}`,
    textTable(['memory in MiB', 'leader', 'follower', 'follower'], memory),
    `After kill -9 of their member, all watches caught up in ${figure(loss.seconds)} s (goal: 20 s), and missed no event: ` +
      `${loss.interruptions} interruptions, ${loss.elections} election(s)`,
  ].join('\n');
}
