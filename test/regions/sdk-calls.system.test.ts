import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { type Client, connect, EnvCliError, seal } from '@env-cli/client';
import { RegionError } from '@env-cli/federation';

import { PlacedRegions } from '../../apps/server/src/testing/placed-regions.ts';

const names = ['eu', 'us', 'ap'];
let regions: PlacedRegions;
let clients: Client[];
let us: Client;
beforeAll(async () => {
  regions = await PlacedRegions.start(names);
  clients = await Promise.all(names.map((name) => connect(regions.all.get(name).server.address, { followLeader: false })));
  us = clients[1]!;
  await regions.place('p/');
});
afterEach(() => regions.heal());
afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await regions.close();
});

test('the SDK repeats a forwarded write whose response was lost, and it is executed once', async () => {
  regions.all.network.beforeResponse = async (method) => {
    if (method !== 'call') return;
    regions.heal();
    throw new RegionError('unreached', 'lost');
  };
  expect(await us.environments.create('p/once')).toMatchObject({ replayed: true, changed: true });
});

test('a copy opens a value that is sealed for its key, and forwards it as a secret', async () => {
  const { publicKey } = await us.environments.sealingKey();
  const sealed = seal({ publicKey, namespace: 'default', environment: 'p/sealed', variable: 'A', value: 'hidden' });
  await us.environments.create('p/sealed', { variables: { A: { sealed } } });
  const { environment } = await clients[2]!.environments.get('p/sealed', { view: 'full' });
  expect(environment.variables).toMatchObject([{ value: 'hidden', secret: true }]);
});

test.each(['eu', 'us'])('%s executes all slices of a message with very many secrets, as the home or as a copy', async (name) => {
  const { environments } = clients[names.indexOf(name)]!;
  const variables = Object.fromEntries(Array.from({ length: 256 }, (_, at) => [`V${at}`, { value: 'x', secret: true }]));
  const writes = Array.from({ length: 64 }, (_, at) =>
    environments.create(`p/many-${name}-${at}`, { variables, timeoutMs: 60_000 }),
  );
  expect((await Promise.all(writes)).filter(({ changed }) => changed)).toHaveLength(64);
});

test('the strong reads of one message share one question to the home', async () => {
  await us.environments.create('p/shared');
  const before = regions.sent('us', 'confirm');
  await Promise.all(Array.from({ length: 50 }, () => us.environments.get('p/shared')));
  expect(regions.sent('us', 'confirm') - before).toBeLessThan(25);
});

test('conditional increments in all regions neither fail nor get lost while the home moves', async () => {
  await regions.place('moving/');
  await us.environments.create('moving/count', { variables: { A: '0' } });
  const moved = new AbortController();
  let count = 0;
  const writers = clients.map(async ({ environments }, at) => {
    for (let round = 0; !moved.signal.aborted; round++) {
      await environments.create(`moving/${at}-${round}`);
      const { variables, modifyRevision: ifRevision } = (await environments.get('moving/count')).environment;
      try {
        await environments.set('moving/count', { A: String(Number(variables[0]!.value) + 1) }, { ifRevision });
        count++;
      } catch (error) {
        if (!(error instanceof EnvCliError && error.reason === 'CONDITION_FAILED')) throw error;
      }
    }
  });
  const move = async (): Promise<void> => {
    for (const [at, from] of names.entries()) await regions.move('moving/', from, names[(at + 1) % names.length]!);
  };
  await Promise.all([...writers, move().finally(() => moved.abort())]);
  expect(await regions.value('ap', 'moving/count')).toBe(String(count));
});

test('without a copy, the SDK forwards only calls without revisions by itself, and marks the results', async () => {
  await regions.place('far/', { copies: ['eu'] });
  const { environments } = us;
  const { revision, header } = await environments.create('far/a');
  expect([header.home, revision]).toEqual(['eu', regions.all.get('eu').member.revision]);
  expect(await environments.get('far/a')).toMatchObject({ header: { home: 'eu' }, environment: { modifyRevision: revision } });
  await expect(environments.set('far/a', { A: '1' }, { ifRevision: revision })).rejects.toMatchObject({ reason: 'NOT_HOME' });
  await expect(environments.get('far/a', { revision })).rejects.toMatchObject({ reason: 'NOT_HOME' });
  await environments.set('far/a', { A: '1' }, { ifRevision: revision, home: 'eu' });
  await environments.create('far/b');
  const listed: string[] = [];
  for await (const { name } of environments.list({ prefix: 'far/', pageSize: 1 })) listed.push(name);
  expect(listed).toEqual(['far/a', 'far/b']);
});

test('without the home, a live environment starts with eventual reads, and otherwise says so', async () => {
  await us.environments.create('p/live', { variables: { A: '1' } });
  regions.all.cut('eu');
  const strong = us.live('p/live');
  const ended = strong.ready.catch(() => undefined);
  const eventual = await us.live('p/live', { consistency: 'eventual' }).ready;
  expect(eventual.environment.variables).toMatchObject([{ name: 'A', value: '1' }]);
  // This read is refused after the first one of `strong`.
  await new Promise((onRetry) => void us.environments.get('p/live', { onRetry }).catch(onRetry));
  expect(strong.status.problem?.message).toContain('--consistency eventual');
  await Promise.all([strong.close(), eventual.close(), ended]);
});
