import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, expect } from '@jest/globals';

import { run, type RunOptions, type RunResult } from '../../apps/cli/src/testing/run-program.ts';
import { type ClusterOptions, LocalCluster } from '../support/cluster.ts';
import { restoreInto } from '../support/restore.ts';

export const folder = mkdtempSync(join(tmpdir(), 'env-cli-approvals-'));
const certs = join(folder, 'certs');
export const waitMs = 60_000;
export const secret = 'zebra-stripes';
const memberFlags = (id: number): string[] => [
  '--client-certificates=optional',
  `--tls-ca=${join(certs, 'ca.pem')}`,
  `--tls-cert=${join(certs, `member-${id}.pem`)}`,
  `--tls-key=${join(certs, `member-${id}-key.pem`)}`,
];
export let cluster: LocalCluster;

/** Single quotes in `command` work as in a shell. */
export function attempt(user: string, command: string, options: RunOptions = {}): Promise<RunResult> {
  const words = command.replace(/^env-cli /, '').match(/'[^']*'|\S+/g)!;
  const env = {
    HOME: folder,
    ENV_CLI_ENDPOINT: cluster.addresses,
    ENV_CLI_TIMEOUT: '30s',
    ENV_CLI_CA: join(certs, 'ca.pem'),
    ENV_CLI_CERT: join(certs, `user-${user}.pem`),
    ENV_CLI_KEY: join(certs, `user-${user}-key.pem`),
    ...options.env,
  };
  return run(
    words.map((word) => word.replaceAll("'", '')),
    { now: () => new Date(), ...options, env },
  );
}

/** The data and the messages of a command that must succeed, with single spaces between columns. */
export async function output(user: string, command: string, options?: RunOptions): Promise<string> {
  const { exitCode, stdout, stderr } = await attempt(user, command, options);
  if (exitCode !== 0) throw new Error(`${command}: ${stderr}`);
  return (stdout + stderr).replaceAll(/ +/g, ' ');
}

export async function submit(command: string, options?: RunOptions): Promise<string> {
  const { stdout, stderr } = await attempt('dev', command, options);
  expect(stdout || stderr).toMatch(/^request \d+\n$/);
  return stdout.trim().split(' ')[1]!;
}

export const valueOf = async (name: string, variable: string): Promise<string> =>
  (await attempt('root', `get ${name} ${variable} --reveal`)).stdout.trim();

export function file(name: string, text: string, mode = 0o600): string {
  writeFileSync(join(folder, name), text, { mode });
  return join(folder, name);
}

/** Gives the suite a cluster with access control, and with the users root, lea, leo, dev and robot. */
export function useApprovalCluster(memberCount: number, optionsOf: () => ClusterOptions = () => ({})): void {
  beforeAll(async () => {
    for (const words of [
      ['create', certs, '--members', String(memberCount), '--user', 'root'],
      ['user', 'lea', 'leo', 'dev', 'robot', '--directory', certs],
    ])
      assert.equal((await run(['certs', ...words], { env: { HOME: folder }, now: () => new Date() })).exitCode, 0);
    cluster = await LocalCluster.start({ ...optionsOf(), memberCount, memberFlags });
    for (const command of [
      `set payments/prod POOL_SIZE=10 OLD=1 --create`,
      `set payments/prod TOKEN=tiger --secret`,
      'set payments/dev LOG_LEVEL=info --create',
      'access grant root admin',
      ...['lea', 'leo', 'robot'].map((user) => `access grant ${user} developer payments/`),
      'access grant dev maintainer payments/',
      'access on --force',
    ])
      await output('root', command);
  });

  afterAll(async () => {
    await cluster?.close();
    rmSync(folder, { recursive: true, force: true });
  });
}

/** Replaces the cluster by one member that is restored from a backup. Returns the output of the restore. */
export async function restoreCluster(backup: string): Promise<string> {
  const masterKey = join(folder, 'master.key');
  // A restored cluster does not use its own file.
  if (!existsSync(masterKey)) file('master.key', readFileSync(cluster.masterKeyFile, 'utf8'));
  await cluster.close();
  cluster = await LocalCluster.create({
    memberCount: 1,
    memberFlags,
    masterKeyFlags: () => [`--master-key-file=${masterKey}`],
  });
  const printed = await restoreInto(cluster, backup, `--master-key-file=${masterKey}`, '--access=keep');
  cluster.startMember(1);
  await cluster.ready();
  return printed;
}
