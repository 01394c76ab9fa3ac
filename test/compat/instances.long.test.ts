import type { Sent } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { cliOf, clientOf, previousRelease as build } from './packed-build.ts';

const allSent = { count: 1, behind: [], incomplete: [] };
const { addresses, admin, client } = await useCluster({ needs: 'threads' });

async function sentAfterSubscription(name: string): Promise<Sent | undefined> {
  await until(async () => (await client.instances.list(name)).instances.some(({ subscribed }) => subscribed));
  return (await client.environments.set(name, { A: '2' }, { awaitSent: {} })).sent;
}

test('live() of the previous release is a subscribed instance', async () => {
  await client.environments.create('live', { variables: { A: '1' } });
  const released = await clientOf(build, addresses);
  await released.live('live').ready;
  expect(await sentAfterSubscription('live')).toEqual(allSent);
});

test('run --watch of the previous release is a subscribed instance', async () => {
  const name = 'run';
  await client.environments.create(name, { variables: { A: '1' } });
  admin.start([...cliOf(build), 'run', name, '--watch', '--', 'sleep', '600']);
  expect(await sentAfterSubscription(name)).toEqual(allSent);
});
