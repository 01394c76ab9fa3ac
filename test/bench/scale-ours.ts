import { rmSync } from 'node:fs';
import { join } from 'node:path';

import type { LocalCluster } from '../support/cluster.ts';
import { CostWatch } from './cost-watch.ts';
import { processTicks, statOf, ticksPerSecond } from './cpu-watch.ts';
import { measureDailyWork } from './scale-daily-work.ts';
import { environmentName, variablesOf, writeEnvironments } from './scale-environments.ts';
import { measureFolders } from './scale-folders.ts';
import {
  envCli,
  followerOf,
  quotaBytes,
  readyMsMax,
  requireRunning,
  type ScaleCluster,
  timeBackup,
  timeReplacement,
  withCluster,
  withRestored,
} from './scale-operations.ts';
import { anonymousBytes, diskBytes, gib } from './scale-result.ts';
import { compareSpeeds } from './scale-speeds.ts';
import { type ScaleSteps, secondsOf } from './scale-steps.ts';
import { figure } from './text-table.ts';

export interface ScaleSizes {
  readonly environments: number;
  /** The number of environments for the comparison. */
  readonly few: number;
}

const partsCount = 10;

/** Measures three members of env-cli. */
export async function measureOurScale(data: string, sizes: ScaleSizes, steps: ScaleSteps): Promise<void> {
  await withCluster(join(data, 'ours'), (started) => measure({ ...started, data, sizes, steps }));
}

interface Run extends ScaleCluster {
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
  await measureDailyWork(run, steps);
  await steps.run('backup and restore', () => backUpAndRestore(run));
  await steps.run('empty member until it has replaced another one', () => replace(run));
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

export async function importFile(cluster: LocalCluster, file: string, ...flags: readonly string[]): Promise<void> {
  await envCli(cluster, ['import', file, '--create', ...flags]);
  rmSync(file);
}

/** Compares random calls with those to a second cluster, which has few environments. */
async function measureCalls(run: Run): Promise<void> {
  const { data, sizes, steps } = run;
  await withCluster(join(data, 'few'), async ({ cluster, client }) => {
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

async function backUpAndRestore(run: Run): Promise<void> {
  const { sizes, steps } = run;
  const { file, seconds, bytes } = await timeBackup(run);
  steps.row('backup', `${figure(seconds)} s, ${gib(bytes)}`);
  await withRestored(run, file, async ({ client }, restoreSeconds) => {
    const last = sizes.environments - 1;
    const { environment } = await client.environments.get(environmentName(last));
    if (environment.variables[0]?.value !== variablesOf(last)['DATABASE_URL'])
      throw new Error('the restored member has a wrong value');
    steps.row('restore of one member until it serves', `${figure(restoreSeconds)} s`);
  });
}

async function replace(run: Run): Promise<string> {
  return `${figure(await timeReplacement(run))} s`;
}

function pidsOf(cluster: LocalCluster): readonly number[] {
  return cluster.members.flatMap((member) => member.process?.pid ?? []);
}
