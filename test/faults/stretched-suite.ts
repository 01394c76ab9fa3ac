import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import type { Client } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll } from '@jest/globals';

import { StretchedCluster } from './stretched-cluster.ts';

export const waitMs = 90_000;
export const env = { ENV_CLI_LOCATION_LEADER_PREFERENCE: 'eu', ENV_CLI_LOCATION_RECOVERY_THRESHOLD: '10' };

export let world: StretchedCluster;
export let inUs: Client;

/** Gives the suite voters in eu, us and ap, free places in sa and eu, and a client in us. */
export function useStretchedCluster(): void {
  beforeAll(async () => {
    world = await StretchedCluster.start(['eu', 'us', 'ap', 'sa', 'eu'], { spareCount: 2, env });
    inUs = await world.clientIn('us');
  });
  afterAll(() => world?.close());
}

export async function ledBy(client: Client, id: number): Promise<void> {
  await eventually(`member ${id} as the leader`, async () => (await client.cluster.status()).leaderId === id, waitMs);
}

export async function readsAt(client: Client, ...ids: number[]): Promise<void> {
  const read = () => client.environments.batchGet(['load'], { consistency: 'eventual' });
  await eventually(`a read at member ${ids.join(' or ')}`, async () => ids.includes((await read()).header.memberId), waitMs);
}

export async function cli(...args: string[]): Promise<string> {
  const endpoint = ['-e', world.cluster.member(1).listens.api, '--timeout=60s'];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['apps/cli/bin/env-cli.js', ...args, ...endpoint]);
  return stdout + stderr;
}
