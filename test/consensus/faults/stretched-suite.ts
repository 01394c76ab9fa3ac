import type { Client } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { beforeAll } from '@jest/globals';

import { closedAtEnd } from '../../kit/lifetime.ts';
import { userAt } from '../../kit/user.ts';
import { smallFiles } from '../../support/cluster.ts';
import { StretchedCluster } from './stretched-cluster.ts';

export const waitMs = 90_000;
export const env = { ...smallFiles, ENV_CLI_LOCATION_LEADER_PREFERENCE: 'eu', ENV_CLI_LOCATION_RECOVERY_THRESHOLD: '10' };

export let world: StretchedCluster;
export let inUs: Client;

/** Gives the suite voters in eu, us and ap, free places in sa and eu, and a client in us. */
export function useStretchedCluster(): void {
  beforeAll(async () => {
    world = closedAtEnd(await StretchedCluster.start(['eu', 'us', 'ap', 'sa', 'eu'], { spareCount: 2, env, shortLived: true }));
    inUs = await world.clientIn('us');
  });
}

export async function ledBy(client: Client, id: number): Promise<void> {
  await eventually(`member ${id} as the leader`, async () => (await client.cluster.status()).leaderId === id, waitMs);
}

export async function readsAt(client: Client, ...ids: number[]): Promise<void> {
  const read = () => client.environments.batchGet(['load'], { consistency: 'eventual' });
  await eventually(`a read at member ${ids.join(' or ')}`, async () => ids.includes((await read()).header.memberId), waitMs);
}

export const cli = (...words: string[]): Promise<string> => userAt(world.cluster.member(1).listens.api).output(words);
