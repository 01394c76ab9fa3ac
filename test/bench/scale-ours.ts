import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { type Client, connect, type EnvCliError } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { LocalCluster, compiledMember } from '../support/cluster.ts';
import { CostWatch } from './cost-watch.ts';
import { processTicks, statOf, ticksPerSecond } from './cpu-watch.ts';
import { writeEnvironments } from './scale-environments.ts';
import { measureFolders } from './scale-folders.ts';
import { anonymousBytes, diskBytes, gib } from './scale-result.ts';
import { measureQuota } from './scale-quota.ts';
import { compareSpeeds } from './scale-speeds.ts';
import { type ScaleSteps, secondsOf } from './scale-steps.ts';
import { figure } from './text-table.ts';

export interface ScaleSizes {
  readonly environments: number;
  /** The number of environments for the comparison. */
  readonly few: number;
  /** Pause after each part of the import, in milliseconds. */
  readonly pauseMs: number;
}

const partsCount = 10;
/** Largest quota, which is half of the default size of the state file. */
const quotaBytes = 32 * 2 ** 30;
const readyMsMax = 7_200_000;
const logCharactersMax = 1000;

/** Measures three members of env-cli. */
export async function measureOurScale(data: string, sizes: ScaleSizes, steps: ScaleSteps): Promise<void> {
  await withCluster(join(data, 'ours'), (cluster, client) => measure({ cluster, client, data, sizes, steps }));
}

async function withCluster(directory: string, use: (cluster: LocalCluster, client: Client) => Promise<void>): Promise<void> {
  const cluster = await LocalCluster.start({ program: () => compiledMember, directory });
  try {
    const client = await connect(cluster.addresses, { timeoutMs: 60_000 });
    try {
      await use(cluster, client);
    } finally {
      await client.close();
    }
  } finally {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

interface Run {
  readonly cluster: LocalCluster;
  readonly client: Client;
  readonly data: string;
  readonly sizes: ScaleSizes;
  readonly steps: ScaleSteps;
}

async function measure(run: Run): Promise<void> {
  const { cluster, client, sizes, steps } = run;
  const { environments, few } = sizes;
  await client.cluster.setQuota(quotaBytes);
  await importPart(run, 0, few);
  for (let part = 0, from = few; part < partsCount; part++) {
    const to = few + Math.round(((environments - few) * (part + 1)) / partsCount);
    await importPart(run, from, to);
    await pause(sizes.pauseMs);
    from = to;
  }
  const { stateBytes, storeBytes } = await client.cluster.status();
  steps.row('size of the state', gib(stateBytes));
  steps.row('state file of a member', gib(storeBytes));
  steps.row('disk space of a member', gib(diskBytes(cluster.member(1).dataDir)));
  steps.row('memory of the members without files', memoryOf(cluster));
  await steps.run('random calls', () => measureCalls(run));
  await measureFolders(client, steps);
  for (const signal of ['SIGTERM', 'SIGKILL'] as const)
    await steps.run(`start of a member until it serves, after ${signal}`, () => restart(run, signal));
  await steps.run('backup', () => backup(run));
  await steps.run(
    'empty member until it has replaced another one',
    async () => `${figure(await secondsOf(() => replace(run)))} s`,
  );
  await measureQuota(client, steps);
}

/** The place of a follower. Prefers a member that a failed step left stopped, so that the cluster keeps its majority. */
async function followerOf({ cluster, client }: Run): Promise<number> {
  const { leaderId } = await client.cluster.status();
  const stopped = cluster.members.find((member) => member.process === null);
  return (stopped ?? cluster.members.findLast(({ memberId }) => memberId !== leaderId)!).id;
}

/** The process id of a member. Throws with the end of its log if it has exited. */
function requireRunning(cluster: LocalCluster, id: number): number {
  const { process: child, log } = cluster.member(id);
  if (child === null) throw new Error(`member ${id} has exited: ${log.slice(-logCharactersMax)}`);
  return child.pid!;
}

async function restart(run: Run, signal: NodeJS.Signals): Promise<string> {
  const { cluster } = run;
  const id = await followerOf(run);
  await cluster.end(id, signal);
  const seconds = await secondsOf(async () => {
    cluster.startMember(id);
    await cluster.ready(readyMsMax);
  });
  const cpuSeconds = processTicks(statOf(requireRunning(cluster, id))).own / ticksPerSecond;
  return `${figure(seconds)} s (${figure(cpuSeconds)} s of processor time)`;
}

async function importPart({ cluster, data, steps }: Run, from: number, to: number): Promise<void> {
  if (from === to) return;
  const file = writtenFile(data, from, to);
  const cost = new CostWatch(pidsOf(cluster));
  const seconds = await secondsOf(() => importFile(cluster, file));
  steps.result.parts.push({ environments: to, perSecond: (to - from) / seconds, cost: cost.end(to - from) });
  steps.note(`import up to ${to}: ${figure((to - from) / seconds)} per second`);
}

function writtenFile(data: string, from: number, to: number): string {
  const file = join(data, 'environments.jsonl');
  writeEnvironments(file, from, to);
  return file;
}

export async function importFile(cluster: LocalCluster, file: string): Promise<void> {
  await envCli(cluster, ['import', file, '--create', '--no-secret']);
  rmSync(file);
}

/** Runs the command line like a user. Its progress appears on the terminal. */
async function envCli(cluster: LocalCluster, args: readonly string[]): Promise<void> {
  const env = { ...process.env, ENV_CLI_ENDPOINT: cluster.addresses };
  const child = spawn(process.execPath, ['apps/cli/bin/env-cli.js', ...args], { stdio: ['ignore', 'ignore', 'inherit'], env });
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`env-cli ${args[0]} failed`);
}

/** Compares random calls with those to a second cluster, which has few environments. */
async function measureCalls(run: Run): Promise<void> {
  const { data, sizes, steps } = run;
  await withCluster(join(data, 'few'), async (cluster, client) => {
    await importFile(cluster, writtenFile(data, 0, sizes.few));
    const few = { client, pids: pidsOf(cluster), environments: sizes.few };
    await compareSpeeds(few, { client: run.client, pids: pidsOf(run.cluster), environments: sizes.environments }, steps);
  });
  steps.row('state file after random writes', gib((await run.client.cluster.status()).storeBytes));
  steps.row('memory of the members after random calls', memoryOf(run.cluster));
}

function memoryOf(cluster: LocalCluster): string {
  return pidsOf(cluster)
    .map((pid) => gib(anonymousBytes(pid)))
    .join(', ');
}

async function backup({ cluster, data }: Run): Promise<string> {
  const file = join(data, 'backup');
  const seconds = await secondsOf(() => envCli(cluster, ['backup', file]));
  const { size } = statSync(file);
  rmSync(file);
  return `${figure(seconds)} s, ${gib(size)}`;
}

/** Replaces a member whose machine was lost. */
async function replace(run: Run): Promise<void> {
  const { cluster, client } = run;
  const id = await followerOf(run);
  const { memberId, dataDir, peerAddress } = cluster.member(id);
  await cluster.end(id);
  rmSync(dataDir, { recursive: true });
  const newMemberId = cluster.members.length + 1;
  cluster.joinMember(id, newMemberId);
  await until(async () => {
    requireRunning(cluster, id);
    try {
      await client.cluster.replaceMember({ memberId, newMemberId, peerAddress });
      return true;
    } catch (error) {
      // The new member does not wait for the cluster yet.
      if ((error as EnvCliError).reason === 'MEMBER_UNREACHED') return false;
      throw error;
    }
  }, readyMsMax);
  await until(async () => {
    requireRunning(cluster, id);
    const { members } = await client.cluster.members();
    const isVoter = members.some((member) => member.memberId === newMemberId && member.role !== 'learner');
    return isVoter && !members.some((member) => member.memberId === memberId);
  }, readyMsMax);
  await cluster.ready(readyMsMax);
}

function pidsOf(cluster: LocalCluster): readonly number[] {
  return cluster.members.flatMap((member) => member.process?.pid ?? []);
}
