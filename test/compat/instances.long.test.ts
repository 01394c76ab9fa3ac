import type { Sent } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { userAt } from '../kit/user.ts';
import { bundledMember } from '../support/cluster.ts';
import { buildsWithClients } from './client-tests.ts';
import { cliOf, sdkOf, serverOf } from './packed-build.ts';

const allSent = { count: 1, behind: [], incomplete: [] };
const { addresses, admin, client } = await useCluster({ needs: 'threads' });

async function sentAfterSubscription(name: string): Promise<Sent | undefined> {
  await until(async () => (await client.instances.list(name)).instances.some(({ subscribed }) => subscribed));
  return (await client.environments.set(name, { A: '2' }, { awaitSent: {} })).sent;
}

test.each(buildsWithClients)('live() of %s is a subscribed instance', async (build) => {
  const sdk = await sdkOf(build);
  await client.environments.create(`${build}/live`, { variables: { A: '1' } });
  const released = closedAtEnd(await sdk.connect(addresses));
  await released.live(`${build}/live`).ready;
  expect(await sentAfterSubscription(`${build}/live`)).toEqual(allSent);
});

test.each(buildsWithClients)('run --watch of %s is a subscribed instance', async (build) => {
  const name = `${build}/run`;
  await client.environments.create(name, { variables: { A: '1' } });
  admin.start([...cliOf(build), 'run', name, '--watch', '--', 'sleep', '600']);
  expect(await sentAfterSubscription(name)).toEqual(allSent);
});

test('a member of 0.4.0 makes the list incomplete', async () => {
  const { processes } = await useCluster({
    members: 3,
    program: (id) => (id === 1 ? bundledMember : serverOf('level-4-f1b3e8d')),
  });
  const present = await userAt(processes.member(1).apiAddress).client({ followLeader: false });
  expect((await present.instances.list('a')).incomplete).toEqual([2, 3].map((id) => `member ${id} runs an earlier version`));
});
