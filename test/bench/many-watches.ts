import type { ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

import { type Client, connect } from '@env-cli/client';

import type { LocalCluster } from '../support/cluster.ts';
import { tlsOf } from './access-cost.ts';
import { adminName } from './access-rules.ts';
import { ownBuild } from './build.ts';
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
import { startWithTls } from './production-ours.ts';
import { createCertificates } from './production.ts';
import { anonymousBytes } from './scale-result.ts';
import { figure, textTable } from './text-table.ts';
import type { Times } from './workloads.ts';

const connections = 1000;
const watchesPerChange = connections / groupsCount;
const changesPerSecond = 100;
const environmentsCount = groupsCount * watchesPerConnection;
const replyMsMax = 120_000;

/** The result of line C2. */
interface ManyWatches {
  /** From the first connection until the cluster has accepted all watches. */
  readonly startSeconds: number;
  /** For each event: from the time at which its write was due. */
  readonly latencies: LatencyHistogram;
  readonly interruptions: number;
  readonly consensus: MembersWatch;
  readonly cpu: CpuShares | null;
  /** Each row has a moment and the anonymous memory of the members, the leader first. */
  readonly memory: readonly (readonly string[])[];
}

/**
 * Changes secrets of random environments at a fixed rate, while many connections watch them, in the production configuration. Returns the
 * report. Rejects if an event is missing.
 */
export async function measureManyWatches(
  directory: string,
  options: Pick<BenchOptions, 'warmMs' | 'measureMs' | 'heapMib'>,
): Promise<string> {
  const { certs } = await createCertificates(directory);
  const tls = tlsOf(certs, adminName);
  const nodeFlags = options.heapMib === null ? [] : [`--max-old-space-size=${options.heapMib}`];
  const cluster = await startWithTls(ownBuild, { directory, certs }, () => nodeFlags);
  try {
    const admin = await connect(cluster.addresses, { tls, timeoutMs: replyMsMax });
    try {
      return format(await measure(cluster, admin, tls.caFile!, options));
    } finally {
      await admin.close();
    }
  } finally {
    await cluster.close();
  }
}

async function measure(cluster: LocalCluster, admin: Client, caFile: string, times: Times): Promise<ManyWatches> {
  const tokens = await createServices(admin);
  await Promise.all(Array.from({ length: environmentsCount }, (_, n) => write(admin, n, 0)));
  // All connections go to the leader, like those of programs that also read.
  const { leaderId } = await admin.cluster.status();
  const members = cluster.members.toSorted((a, b) => Number(b.id === leaderId) - Number(a.id === leaderId));
  const pids = members.map((member) => member.process!.pid!);
  const memoryAt = (moment: string): string[] => [moment, ...pids.map((pid) => figure(anonymousBytes(pid) / 2 ** 20))];
  const memory = [memoryAt('without watches')];
  const consensus = new MembersWatch({ cluster });
  await consensus.sample();

  const child = startClient('./many-watches-child.ts', { address: members[0]!.apiAddress, caFile } satisfies ManyWatchesStart);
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
    return { startSeconds, latencies: new LatencyHistogram(counts), interruptions, consensus, cpu, memory };
  } finally {
    await ended(child);
  }
}

/** Turns access control on, and returns a token for each connection. With one identity for all connections, the audit log would merge most records. */
async function createServices(admin: Client): Promise<string[]> {
  await admin.access.change([
    { give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } },
    { give: { subject: 'service:default/watcher/*', role: 'consumer', namespace: 'default', environments: 'watched/' } },
    { setMode: 'on' },
  ]);
  const tokens: string[] = [];
  while (tokens.length < connections) {
    const created = Array.from({ length: groupsCount }, (_, n) => admin.identities.createToken(`watcher/${tokens.length + n}`));
    tokens.push(...(await Promise.all(created)).map(({ token }) => token));
  }
  return tokens;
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

function format({ startSeconds, latencies, interruptions, consensus, cpu, memory }: ManyWatches): string {
  const [p50, p99, max] = [0.5, 0.99, 1].map((share) => figure(latencies.percentileMs(share)));
  return [
    `C2: ${figure(connections * watchesPerConnection)} watches on ${connections} connections, established in ${figure(startSeconds)} s`,
    `All ${latencies.total} events arrived: p50 ${p50} ms, p99 ${p99} ms (goal: below 500 ms), maximum ${max} ms`,
    `${interruptions} interrupted watches`,
    consensus.format(),
    `Busy cores: members ${figure(cpu?.members)}, clients ${figure(cpu?.clients)}, others ${figure(cpu?.others)}`,
    textTable(['memory in MiB', 'leader', 'follower', 'follower'], memory),
  ].join('\n');
}
