import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { type Change, type Client, connect, type Environment, type ListOptions, type Watch } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { PlacedRegions } from '../../apps/server/src/testing/placed-regions.ts';
import { useFolder } from '../kit/folder.ts';
import { OperatedRegions } from './admin/operated-regions.ts';
import { settledSlots, SpreadLoad } from './spread-load.ts';
import { write } from './values.ts';

const names = Array.from({ length: 20 }, (_, at) => `shops/${at}`).toSorted();
let regions: PlacedRegions;
let cli: OperatedRegions;
let eu: Client;
let us: Client;
/** A name that only ap has. */
let far: string;

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us', 'ap'], (name) => ({
    jurisdictions: name === 'us' ? ['us'] : ['east'],
    options: { 'distributed.replication_factor': 2 },
  }));
  cli = new OperatedRegions(regions.all);
  eu = await connect(regions.all.get('eu').server.address, { followLeader: false });
  us = await connect(regions.all.get('us').server.address, { followLeader: false });
  await Promise.all(names.map((name) => write(eu, name, '1')));
  await cli.run('eu', 'placement set shops/ --home hash --copies 1 --slots 6');
  // A session from before the placement cannot repeat a write at the new home after a lost connection.
  await eu.close();
  eu = await connect(regions.all.get('eu').server.address, { followLeader: false });
  far = (await listed({ prefix: 'shops/' })).find(({ home }) => home === 'ap')!.name;
});
afterEach(() => regions.heal());
afterAll(async () => {
  await Promise.all([eu.close(), us.close()]);
  await regions.close();
});

async function listed(options: ListOptions): Promise<Environment[]> {
  const all = [];
  for await (const environment of us.environments.list(options)) all.push(environment);
  return all;
}

async function changesOf(watch: Watch, count: number): Promise<Change[]> {
  const changes = [];
  for await (const event of watch) if (event.kind === 'changes' && changes.push(...event.changes) >= count) break;
  return changes;
}

test('the command line shows a spread placement as one', async () => {
  expect(await cli.run('us', 'placement list')).toMatch(/COPIES\ndefault shops\/ hash \(eu\) 1 of ap,eu,us \(all allowed\)\n$/);
  expect(await cli.run('us', 'region status')).toContain('shops/ ap home slots: 2 held, 2 as home');
  expect((await cli.status('us')).alarms).toEqual([]);
});

test('lists and batches merge the regions in order', async () => {
  expect((await listed({ pageSize: 3 })).map(({ name }) => name)).toEqual(['local', ...names]);
  const { environments, missing } = await us.environments.batchGet([...names.toReversed(), 'shops/none', 'local']);
  expect([environments.map(({ name }) => name), missing]).toEqual([[...names.toReversed(), 'local'], ['shops/none']]);
  const { modifyRevision: ifRevision, home = false } = environments.find(({ name }) => name === far)!;
  expect(await us.environments.set(far, { X: '2' }, { ifRevision, home })).toMatchObject({ changed: true });
});

test('a client that does not ask for other regions gets none of their revisions', async () => {
  const refusal = { reason: 'NOT_HOME' };
  await expect(regions.call('us', 'list', { prefix: 'shops/' })).rejects.toMatchObject(refusal);
  await expect(regions.call('us', 'batchGet', { names })).rejects.toMatchObject(refusal);
  await expect(us.environments.watch({ name: far, home: false }).started).rejects.toMatchObject(refusal);
  await expect(us.environments.watch({ prefix: 'shops/', startRevision: 1 }).started).rejects.toMatchObject(refusal);
  await expect(us.environments.watch({ startRevision: 1 }).started).rejects.toMatchObject(refusal);
  expect((await regions.call('us', 'list', {})).absentPrefixes).toEqual(['shops/']);
});

test('a list and a watch name the region that is missing, and the watch continues when it returns', async () => {
  const interrupted = Promise.withResolvers<Error>();
  const watch = us.environments.watch({ onInterrupted: interrupted.resolve });
  await watch.started;
  regions.all.cut('ap');
  await expect(regions.call('us', 'list', { options: { home: '*' } })).rejects.toMatchObject({
    reason: 'HOME_UNREACHED',
    facts: { home: 'ap' },
  });
  expect((await interrupted.promise).message).toContain('region ap');
  await regions.set('ap', far, 'cut');
  await write(us, 'local', 'cut');
  regions.heal();
  expect((await changesOf(watch, 2)).map(({ environment, region }) => `${environment} ${region}`).toSorted()).toEqual([
    'local undefined',
    `${far} ap`,
  ]);
});

test('a revision and a batch that exceed one message arrive in parts', async () => {
  const large = Array.from({ length: 20 }, (_, at) => `${far}/large-${at}`).toSorted();
  for (const name of large) await write(us, name, 'x'.repeat(250_000));
  expect((await us.environments.batchGet(large)).environments.map(({ name }) => name)).toEqual(large);
  const watch = us.environments.watch({ prefix: `${far}/` });
  await watch.started;
  await us.environments.write({ operations: large.map((environment) => ({ kind: 'delete', environment })) });
  expect((await changesOf(watch, large.length)).map(({ environment }) => environment).toSorted()).toEqual(large);
});

test('run --watch restarts its command after a change in another region', async () => {
  const folder = useFolder();
  const running = cli.attempt(
    'us',
    `run ${far} --watch -- /bin/sh -c 'test $X = last && exit 7; : > ${folder}/$X; exec /bin/sleep 100'`,
  );
  for (const value of ['first', 'second']) {
    await write(eu, far, value);
    await until(() => existsSync(join(folder, value)));
  }
  await write(eu, far, 'last');
  expect((await running).exitCode).toBe(7);
});

test('the region that reveals a secret to a watch records it', async () => {
  const watches = (['full', 'masked'] as const).map((view) => us.environments.watch({ name: far, view }));
  await Promise.all(watches.map(({ started }) => started));
  await us.environments.set(far, { S: { value: 'hidden', secret: true } });
  const changes = await Promise.all(watches.map((watch) => changesOf(watch, 1)));
  expect(changes.map(([change]) => change!.variables[0]!.after!.value)).toEqual(['hidden', null]);
  expect(regions.all.get('ap').audited.filter(({ verb }) => verb === 'reveal')).toMatchObject([
    { principal: 'unauthenticated via us' },
  ]);
});

test('calls, watches and live values continue while slots leave a region and change their homes', async () => {
  await cli.run('us', 'placement set fleet/ --copies 1 --slots 6');
  const load = await SpreadLoad.start([eu, us], 'fleet/', 30);
  const followed = Array.from({ length: 6 }, (_, at) => us.live(`fleet/${at}/till`));
  await Promise.all(followed.map(({ ready }) => ready));
  await us.regions.setPlacement('fleet/', { hashedHome: true });
  expect(await settledSlots(us, 'fleet/')).toEqual([2, 2, 2]);
  await us.regions.setPlacement('fleet/', { copies: ['eu'], copyCount: 1 });
  expect(await settledSlots(us, 'fleet/')).toEqual([0, 3, 3]);
  await load.stop();
  expect(load.problems).toEqual([]);
  for (const live of followed) {
    await write(eu, live.name, 'last');
    await until(() => live.current['X'] === 'last');
    await live.close();
  }
});

test('a new placement has the default number of copies, and a region outside of its jurisdiction names the residency', async () => {
  await write(eu, 'kept/planted', '1');
  expect(await cli.run('eu', 'placement set kept/ --stay east')).toContain('belongs in 2 of the regions ap, eu');
  expect((await eu.regions.status({ prefix: 'kept/' })).placements[0]!.placement.spread).toEqual({
    copyCount: 2,
    hashedHome: false,
    slotCount: 1,
  });
  for (const call of [
    () => us.environments.get('kept/planted'),
    () => listed({ prefix: 'kept/', home: '*' }),
    () => us.environments.watch({ prefix: 'kept/' }).started,
  ])
    await expect(call()).rejects.toThrow('kept/ must stay in the jurisdiction east');
  expect((await listed({})).map(({ name }) => name)).not.toContain('kept/planted');
});

test('a narrower residency stops the calls of other jurisdictions before the slots have moved', async () => {
  const { name } = (await listed({ prefix: 'shops/' })).find(({ home }) => home === 'ap')!;
  regions.all.cut('ap');
  await us.regions.setPlacement('shops/', { stay: ['east'] });
  await expect(us.environments.get(name)).rejects.toThrow('shops/ must stay in the jurisdiction east');
  regions.heal();
  expect(await cli.run('eu', 'placement wait shops/')).toMatch(/has erased its history.*\n.*logs and free pages.*member replace/);
  expect((await eu.environments.batchGet(names)).missing).toEqual([]);
});

// This test is the last one, because a delayed copy refuses strong lists of all names.
test.each([
  ['a delayed copy', 'delayed/', { delays: [{ region: 'us', ms: 200 }] }],
  ['no copy', 'absent/', { copies: ['eu'] }],
])('run --watch reads at the home in a region with %s', async (_, prefix, settings) => {
  const folder = useFolder();
  await write(eu, `${prefix}a`, 'first');
  await regions.place(prefix, settings);
  const running = cli.attempt(
    'us',
    `run ${prefix}a --watch --debounce 1ms -- /bin/sh -c 'test $X = last && exit 7; : > ${folder}/$X; exec /bin/sleep 100'`,
  );
  for (const [seen, next] of [
    ['first', 'second'],
    ['second', 'last'],
  ] as const) {
    await until(() => existsSync(join(folder, seen)));
    await write(eu, `${prefix}a`, next);
  }
  const { exitCode, stderr } = await running;
  expect([exitCode, stderr.includes('updates have stopped')]).toEqual([7, false]);
});
