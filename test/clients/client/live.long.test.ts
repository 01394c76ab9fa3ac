import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { connect, type Live } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';

/** Tests live environments with real members. libs/clients/client tests them with a fake member. */
const { addresses, admin, client, folder, processes } = await useCluster({ members: 3 });
const key = randomBytes(32);

/** Waits until a live environment has these values. */
async function comesTo(live: Live<object>, wanted: object): Promise<void> {
  const changes = live[Symbol.asyncIterator]();
  const isThere = (): boolean => JSON.stringify(live.current) === JSON.stringify(wanted);
  while (!isThere()) if ((await changes.next()).done === true) throw new Error('the live environment ended');
  await changes.return?.();
}

test('an environment whose last change was compacted can be followed', async () => {
  await client.environments.create('live/old', { variables: { A: '1' } });
  let revision = 0;
  for (let i = 0; i < 5; i++)
    ({ revision } = await client.environments.set('live/other', { I: String(i) }, { createIfAbsent: true }));
  await client.cluster.compact(revision);
  for (const consistency of ['strong', 'read-your-writes', { maxLagMs: 5000 }, 'eventual'] as const) {
    const live = await client.live('live/old', { consistency }).ready;
    const value = JSON.stringify(consistency);
    await client.environments.set('live/old', { A: value });
    await comesTo(live, { A: value });
    expect(live.status).toMatchObject({ state: 'following', source: 'cluster' });
    await live.close();
  }
});

test('a live environment receives every change while each member in turn is killed and restarted', async () => {
  await client.environments.create('live/through', { variables: { N: '0' } });
  const own = await admin.client();
  const live = await own.live('live/through').ready;
  const revisions: number[] = [];
  live.onChange((change) => change.kind === 'values' && revisions.push(change.revision));
  let count = 0;
  for (const { id } of processes.members) {
    await processes.end(id);
    for (let i = 0; i < 5; i++) await client.environments.set('live/through', { N: String(++count) });
    await comesTo(live, { N: String(count) });
    await processes.startStopped();
  }
  expect(revisions).toEqual([...new Set(revisions)].toSorted((a, b) => a - b));
  expect(live.status).toMatchObject({ source: 'cluster', deleted: false });
}, 180_000);

test('a thousand live environments can run at the same time', async () => {
  const names = Array.from({ length: 1000 }, (_, i) => `live/many-${i}`);
  await Promise.all(names.map((name) => client.environments.create(name, { variables: { A: '1' } })));
  const liveEnvironments = await Promise.all(names.map((name) => client.live(name).ready));
  await Promise.all(names.map((name) => client.environments.set(name, { A: '2' })));
  await Promise.all(liveEnvironments.map((live) => comesTo(live, { A: '2' })));
  expect(new Set(liveEnvironments.map((live) => live.status.state))).toEqual(new Set(['following']));
  await Promise.all(liveEnvironments.map((live) => live.close()));
});

test('without the cluster, a program starts from its cache, which contains no readable secret', async () => {
  const secrets = Array.from({ length: 200 }, (_, i) => [`S${i}`, `sk_planted_${i}_${randomBytes(12).toString('hex')}`] as const);
  const variables = Object.fromEntries(secrets.map(([name, value]) => [name, { value, secret: true }]));
  await client.environments.create('live/secret', { variables });
  const directory = join(folder, 'cache');
  const cache = { directory, key, afterMs: 500 };
  const first = await connect(addresses);
  await first.live('live/secret', { cache }).ready;
  await first.close();

  const files = readdirSync(directory).map((name) => join(directory, name));
  expect(files).toHaveLength(1);
  const bytes = readFileSync(files[0]!);
  expect(secrets.filter(([, value]) => bytes.includes(value))).toEqual([]);
  expect(statSync(files[0]!).mode & 0o777).toBe(0o600);

  for (const { id } of processes.members) await processes.end(id);
  const second = await connect(addresses, { lazy: true });
  const live = await second.live('live/secret', { cache }).ready;
  expect(live.status).toMatchObject({ state: 'away', source: 'cache' });
  expect({ ...live.current }).toEqual(Object.fromEntries(secrets));
  const confirmed = new Promise<string>((resolve) => {
    live.onChange((change) => change.kind === 'values' && resolve(change.source));
  });
  for (const { id } of processes.members) processes.startMember(id);
  expect(await confirmed).toBe('cluster');
  await second.close();
});
