import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { type Client, connect, type EnvCliError } from '@env-cli/client';
import { until } from '@env-cli/support/testing';

import { LocalCluster } from '../support/cluster.ts';
import { restoreInto } from '../support/restore.ts';
import { ownBuild } from './build.ts';
import { secondsOf } from './scale-steps.ts';

/** Three running members. */
export interface ScaleCluster {
  readonly cluster: LocalCluster;
  readonly client: Client;
}

/** Largest quota, which is half of the default size of the state file. */
export const quotaBytes = 32 * 2 ** 30;
export const readyMsMax = 7_200_000;
const logCharactersMax = 1000;

export async function withCluster<T>(directory: string, use: (started: ScaleCluster) => Promise<T>): Promise<T> {
  const cluster = await LocalCluster.start({ node: ownBuild.node, program: () => ownBuild.member, directory });
  return await withClient(cluster, (client) => use({ cluster, client }));
}

/** Stops and deletes the cluster afterwards. */
async function withClient<T>(cluster: LocalCluster, use: (client: Client) => Promise<T>): Promise<T> {
  const client = await connect(cluster.addresses, { timeoutMs: 60_000, lazy: true });
  try {
    return await use(client);
  } finally {
    await client.close();
    await cluster.close();
    rmSync(cluster.directory, { recursive: true, force: true });
  }
}

/** The place of a follower. Prefers a member that a failed step left stopped, so that the cluster keeps its majority. */
export async function followerOf({ cluster, client }: ScaleCluster): Promise<number> {
  const { leaderId } = await client.cluster.status();
  const stopped = cluster.members.find((member) => member.process === null);
  return (stopped ?? cluster.members.findLast(({ memberId }) => memberId !== leaderId)!).id;
}

/** The process id of a member. Throws with the end of its log if it has exited. */
export function requireRunning(cluster: LocalCluster, id: number): number {
  const { process: child, log } = cluster.member(id);
  if (child === null) throw new Error(`member ${id} has exited: ${log.slice(-logCharactersMax)}`);
  return child.pid!;
}

/** Runs the command line like a user. Its progress appears on the terminal. */
export async function envCli(cluster: LocalCluster, args: readonly string[]): Promise<void> {
  const env = { ...process.env, ENV_CLI_ENDPOINT: cluster.addresses };
  const program = join(ownBuild.directory, 'apps/cli/bin/env-cli.js');
  const child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'ignore', 'inherit'], env });
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`env-cli ${args[0]} failed`);
}

export async function timeBackup({
  cluster,
}: ScaleCluster): Promise<{ readonly file: string; readonly seconds: number; readonly bytes: number }> {
  const file = join(cluster.directory, 'backup');
  const seconds = await secondsOf(() => envCli(cluster, ['backup', file]));
  return { file, seconds, bytes: statSync(file).size };
}

/** Restores a backup as a cluster of one member, and deletes the file. `use` also gets the time until that member has served. */
export async function withRestored(
  { cluster: original }: ScaleCluster,
  file: string,
  use: (restored: ScaleCluster, seconds: number) => Promise<void>,
): Promise<void> {
  const directory = join(original.directory, 'restored');
  const masterKeyFlags = (): string[] => [`--master-key-file=${original.masterKeyFile}`];
  const cluster = await LocalCluster.create({ memberCount: 1, directory, masterKeyFlags });
  await withClient(cluster, async (client) => {
    const seconds = await secondsOf(async () => {
      await restoreInto(cluster, file).finally(() => rmSync(file));
      cluster.startMember(1);
      await cluster.ready(readyMsMax);
    });
    await use({ cluster, client }, seconds);
  });
}

/** Replaces a member whose machine was lost. Returns the seconds from the start of the new process until it votes and serves. */
export async function timeReplacement(run: ScaleCluster): Promise<number> {
  const { cluster, client } = run;
  const id = await followerOf(run);
  const { memberId, dataDir, peerAddress } = cluster.member(id);
  await cluster.end(id);
  rmSync(dataDir, { recursive: true });
  const newMemberId = Math.max(...cluster.members.map((member) => member.memberId)) + 1;
  cluster.joinMember(id, newMemberId);
  const isAccepted = async (): Promise<boolean> => {
    requireRunning(cluster, id);
    try {
      await client.cluster.replaceMember({ memberId, newMemberId, peerAddress });
      return true;
    } catch (error) {
      // The new member does not wait for the cluster yet.
      if ((error as EnvCliError).reason === 'MEMBER_UNREACHED') return false;
      throw error;
    }
  };
  const isReplaced = async (): Promise<boolean> => {
    requireRunning(cluster, id);
    const { members } = await client.cluster.members();
    const isVoter = members.some((member) => member.memberId === newMemberId && member.role !== 'learner');
    return isVoter && !members.some((member) => member.memberId === memberId);
  };
  return await secondsOf(async () => {
    await until(isAccepted, readyMsMax);
    await cluster.ready(readyMsMax);
    await until(isReplaced, readyMsMax);
  });
}
