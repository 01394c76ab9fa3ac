import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { connect, type EnvCliError, type LivePrefix, type TrafficRouter } from '@env-cli/client';
import { eventually, until } from '@env-cli/support/testing';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { RoutedRegions } from './routed-regions.ts';

const waitMs = 30_000;
const world = new RoutedRegions();
const folder = mkdtempSync(join(tmpdir(), 'env-cli-router-'));
const key = randomBytes(32);

beforeAll(() => world.start());
afterEach(async () => {
  jest.restoreAllMocks();
  await world.reset();
});
afterAll(async () => {
  await world.close();
  rmSync(folder, { recursive: true });
});

/** The connect timeout is short, so a busy machine can need several attempts. */
async function read(router: TrafficRouter, name: string): Promise<string> {
  const { region, environment } = await eventually(`${name} is read`, () => router.get(name), waitMs);
  return `${region} ${environment.variables[0]?.value}`;
}

const outcome = (router: TrafficRouter, name: string): Promise<string> =>
  router.get(name, { timeoutMs: 800 }).then(
    ({ region }) => `served by ${region}`,
    ({ reason }: EnvCliError) => (/UNREACH|DEADLINE/.test(reason) ? 'outage' : reason),
  );
const valuesOf = ({ environments }: LivePrefix): string =>
  [...environments.values()].map(({ name, variables }) => `${name.split('/').at(-1)}=${variables[0]?.value}`).join();
const cli = (line: string): ReturnType<typeof run> => run(line.split(' '), { env: { XDG_CONFIG_HOME: folder } });
const remove = (environment: string): Promise<unknown> =>
  world.regions.call('eu', 'write', { operations: [{ environment, action: { case: 'delete', value: {} } }] });

test('a router continues at one copy and then at another, although the lost home had later writes', async () => {
  await world.set('p/calm/a', '1');
  world.regions.all.cut('eu');
  await world.regions.set('eu', 'p/busy', 'only in eu');
  const router = await world.router();
  world.reach('eu');
  // A later read of one name has a mark of its own, and no longer needs that of the list.
  await eventually('all names are listed', () => router.list(), waitMs);
  for (const region of ['eu', 'us', 'ap']) {
    world.reach(region);
    expect(await read(router, 'p/calm/a')).toBe(`${region} 1`);
    expect(await router.list({ prefix: 'p/calm/' })).toMatchObject({ region, environments: [{ name: 'p/calm/a' }] });
  }
  world.reach('eu', 'us', 'ap');
  expect(await read(router, 'p/calm/a')).toBe('ap 1');
});

test('a copy that lacks a read, a write or a deletion of a router serves it only after it has caught up', async () => {
  const names = ['p/read', 'p/written', 'p/deleted', 'p/listed/deleted'];
  for (const name of [...names, 'p/other']) await world.set(name, 'old');
  world.regions.all.cut('eu');
  world.reach('eu');
  const first = await world.router(['eu', 'us']);
  await world.regions.set('eu', 'p/read', 'new');
  for (const name of names.slice(2)) await remove(name);
  await read(first, 'p/read');
  await first.set('p/written', { A: 'new' });
  await expect(first.get('p/deleted')).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
  await first.list({ prefix: 'p/listed/' });
  world.reach('us');
  const routers = [first, await world.router(['eu', 'us'], { seen: [first.seen] })];
  for (const router of routers) expect(await read(router, 'p/other')).toBe('us old');
  expect(new Set(await Promise.all(routers.flatMap((router) => names.map((name) => outcome(router, name)))))).toEqual(
    new Set(['outage']),
  );
  world.regions.heal();
  expect([await read(first, 'p/read'), await read(first, 'p/written')]).toEqual(['us new', 'us new']);
});

test('a local name belongs to the first region, and no other one serves, deletes or creates it', async () => {
  await world.regions.set('eu', 'only-eu', '1');
  world.reach('us');
  const router = await world.router(['eu', 'us']);
  expect([await outcome(router, 'local'), await outcome(router, 'only-eu')]).toEqual(['outage', 'outage']);
  await expect(router.set('only-eu', { A: '2' }, { createIfAbsent: true })).rejects.toMatchObject({ reason: 'UNREACHABLE' });
  world.reach('eu', 'us');
  expect(await read(router, 'local')).toBe('eu 0');
});

test('a placement that is hidden from the first region does not look deleted there', async () => {
  const { regions } = (await world.router(['eu'], { connectTimeoutMs: waitMs })).client('eu');
  await regions.setPlacement('hidden/', { stay: ['eu'], outside: 'hide' });
  await world.regions.set('eu', 'hidden/a', '1');
  const router = await world.router(['us', 'eu']);
  world.reach('eu');
  expect(await read(router, 'hidden/a')).toBe('eu 1');
  world.reach('us');
  expect(await outcome(router, 'hidden/a')).toBe('outage');
});

test('after the removal of a placement, its names are served by the former home, and do not look deleted at a copy', async () => {
  await world.regions.place('removed/');
  await world.set('removed/a', '1');
  const [homeFirst, copyFirst] = [await world.router(['eu', 'us']), await world.router(['us', 'eu'])];
  world.reach('us');
  for (const router of [homeFirst, copyFirst]) await read(router, 'removed/a');
  world.reach('eu', 'us');
  await (await world.router(['eu'], { connectTimeoutMs: waitMs })).client('eu').regions.removePlacement('removed/');
  await until(async () => (await read(homeFirst, 'removed/a')) === 'eu 1', waitMs);
  await expect(
    eventually(
      'both regions respond',
      async () => {
        const result = await outcome(copyFirst, 'removed/a');
        return result !== 'outage' && result;
      },
      waitMs,
    ),
  ).resolves.toBe('NOT_HOME');
});

test('a delayed copy does not show an environment again after the home has reported its deletion', async () => {
  await world.regions.place('delayed/');
  await world.set('delayed/a', '1');
  await (
    await world.router(['eu'], { connectTimeoutMs: waitMs })
  )
    .client('eu')
    .regions.setPlacement('delayed/', { followAfterMs: { us: 3_600_000 } });
  await world.regions.all.get('us').until(({ placements }) => placements.some(({ settings }) => settings.delays.length > 0));
  world.regions.holdFeeds();
  await remove('delayed/a');
  world.reach('us');
  const router = await world.router(['us', 'ap']);
  expect(await read(router, 'delayed/a')).toBe('us 1');
  for (const consistency of ['strong', 'eventual'] as const)
    await expect(router.get('delayed/a', { consistency })).rejects.toMatchObject({ reason: 'ENVIRONMENT_NOT_FOUND' });
});

test('a write whose response is lost with its region is not sent to another one, and a revision needs its region', async () => {
  await world.set('p/once', '0');
  const router = await world.router(['us', 'ap']);
  world.reach('us');
  await read(router, 'p/once');
  const { region, revision: ifRevision } = await router.set('p/once', { A: '1' });
  await expect(router.set('p/once', {}, { ifRevision })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  await expect(router.get('p/once', { revision: ifRevision })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  await router.set('p/once', { A: '2' }, { ifRevision, region });
  world.regions.all.network.beforeResponse = async (method) => (method === 'call' ? world.reach('ap') : undefined);
  await expect(router.set('p/once', { A: '3' })).rejects.toMatchObject({ reason: 'OUTCOME_UNKNOWN' });
  expect(world.regions.sent('ap', 'call')).toBe(0);
  expect((await eventually('the next write', () => router.set('p/once', { A: '4' }), waitMs)).region).toBe('ap');
});

test('after a forced move, clients leave the old home, which still responds, and never return to its state', async () => {
  await world.regions.place('forced/');
  await world.set('forced/a', 'old');
  world.regions.all.cut('eu');
  await world.regions.set('eu', 'forced/a', 'lost');
  world.reach('eu');
  const router = await world.router(['eu', 'us'], { checkIntervalMs: 1 });
  const live = await (await world.router(['eu', 'us'], { checkIntervalMs: 1 })).live('forced/a').ready;
  expect([await read(router, 'forced/a'), live.get('A')]).toEqual(['eu lost', 'lost']);
  const admin = await connect(world.regions.all.get('us').server.address, { followLeader: false });
  await admin.regions.movePlacement('forced/', 'us', { force: 'eu is cut off' });
  await admin.close();
  await world.regions.set('us', 'forced/a', 'new');
  world.reach('eu', 'us');
  await until(async () => (await read(router, 'forced/a')) === 'us new' && live.get('A') === 'new', waitMs);
  world.reach('eu');
  expect(await outcome(router, 'forced/a')).toBe('outage');
});

test('a shared environment is served by the next region only when that has merged what the router has seen', async () => {
  await world.regions.place('shared/', { merge: 'variable' }, (holding) => holding.kind === 'shared' && holding.phase === 'open');
  world.reach('eu');
  const router = await world.router(['eu', 'us']);
  await world.regions.set('eu', 'shared/calm', '1');
  await eventually('us has merged', () => world.regions.value('us', 'shared/calm'), waitMs);
  world.regions.all.cut('eu');
  await read(router, 'shared/calm');
  await router.set('shared/late', { A: '1' }, { createIfAbsent: true });
  world.reach('us');
  expect([await read(router, 'shared/calm'), await outcome(router, 'shared/late')]).toEqual(['us 1', 'outage']);
  world.regions.heal();
  expect(await read(router, 'shared/late')).toBe('us 1');
});

test('a prefix whose homes are spread is followed as a whole, and through the next region', async () => {
  const { regions, environments } = (await world.router(['eu'], { connectTimeoutMs: waitMs })).client('eu');
  await regions.setPlacement('spread/', { hashedHome: true, copyCount: 1, slotCount: 3 });
  const names = Array.from({ length: 8 }, (_, at) => `spread/${at}`);
  const router = await world.router(['us', 'ap']);
  world.reach('eu', 'us');
  const prefix = await router.follow('spread/');
  for (const region of ['us', 'ap']) {
    world.reach('eu', region);
    for (const name of names) await environments.set(name, { A: region }, { createIfAbsent: true });
    await until(() => names.every((name) => prefix.environments.get(name)?.variables[0]?.value === region), waitMs);
    await until(() => [...prefix.environments.values()].some(({ home }) => home !== undefined), waitMs);
    for (const name of names) expect(await read(router, name)).toBe(`${region} ${region}`);
  }
});

test('followers that restart from their cache wait for a copy that is behind it', async () => {
  await world.set('p/site/a', 'old');
  world.regions.all.cut('eu');
  await world.regions.set('eu', 'p/site/a', 'new');
  const cache = { directory: join(folder, 'behind'), key };
  const start = async (region: string) => {
    world.reach(region);
    const routers = [await world.router(['eu', 'us'], { timeoutMs: 500 }), await world.router(['eu', 'us'], { timeoutMs: 500 })];
    const [prefix, live] = [
      await routers[0]!.follow('p/site/', { cache }),
      routers[1]!.live('p/site/a', { cache, timeoutMs: waitMs }),
    ];
    await until(() => prefix.status.source !== null && live.status.source !== null, waitMs);
    return { prefix, live };
  };
  for (const follower of Object.values(await start('eu'))) await follower.close();
  const { prefix, live } = await start('us');
  expect([valuesOf(prefix), prefix.status.source, live.get('A'), live.status.source]).toEqual(['a=new', 'cache', 'new', 'cache']);
  world.regions.heal();
  await until(() => prefix.status.region === 'us' && live.status.source === 'cluster', waitMs);
  await world.set('p/site/b', '1');
  await remove('p/site/a');
  await until(() => valuesOf(prefix) === 'b=1' && live.status.deleted, waitMs);
});

test('a prefix starts without network and clock, writes nothing without a change, and reads only changes after a compaction', async () => {
  for (const name of ['a', 'b', 'c']) await world.regions.set('ap', `shop/${name}`, '1');
  const cache = { directory: join(folder, 'resumed'), key, confirmMs: 86_400_000 };
  const files = (): string[] => readdirSync(cache.directory).map((name) => readFileSync(join(cache.directory, name), 'hex'));
  const start = async (source: string) => {
    const router = await world.router(['ap']);
    const reads = jest.spyOn(router.client('ap').environments, 'batchGet');
    const [prefix, live] = [await router.follow('shop/', { cache }), router.live('shop/a', { cache })];
    await until(
      () => [prefix, live].every(({ status }) => status.source === source && (source === 'cluster' || status.ageMs! > 0)),
      waitMs,
    );
    await router.close();
    return [valuesOf(prefix), reads.mock.calls.flatMap(([names]) => names)];
  };
  await start('cluster');
  const before = files();
  expect(await start('cluster')).toEqual(['a=1,b=1,c=1', []]);
  world.reach();
  const clock = jest.spyOn(Date, 'now').mockImplementation(() => Math.round(performance.now()));
  expect(await start('cache')).toEqual(['a=1,b=1,c=1', []]);
  clock.mockRestore();
  expect(files()).toEqual(before);

  world.reach('ap');
  const { environments, cluster } = (await world.router(['ap'], { connectTimeoutMs: waitMs })).client('ap');
  await environments.delete('shop/c');
  await cluster.compact((await environments.set('shop/b', { A: '2' })).revision);
  expect(await start('cluster')).toEqual(['a=1,b=2', ['shop/b']]);
});

test('commands use the contexts of several regions, and a later one does not go back in time', async () => {
  await cli('context set all --region-contexts eu,us');
  expect((await cli('get p/cli')).stderr).toContain('context eu does not exist');
  for (const name of ['eu', 'us']) await cli(`context set ${name} --endpoint ${world.addresses[name]}`);
  await world.set('p/cli', 'old');
  world.regions.all.cut('eu');
  world.reach('eu');
  expect(await cli('set p/cli A=new')).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('Using the context eu.') });
  world.reach('us');
  const get = 'get p/cli --consistency eventual -o dotenv';
  expect(await cli(`${get} --timeout 500ms`)).toMatchObject({ exitCode: 5, stdout: '' });
  expect((await cli(`${get} --context us`)).stdout).toContain('old');
  world.regions.heal();
  await world.regions.value('us', 'p/cli');
  expect((await cli(get)).stdout).toContain('new');
  for (const line of ['rollback p/cli 3', 'diff p/cli 3', 'set p/cli A=1 --if-revision 3', 'watch --from-revision 3'])
    expect(await cli(line)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('a revision belongs to one region') });
});

test('run --watch restarts its command with a change that arrives through the next region', async () => {
  for (const name of ['eu', 'us']) await cli(`context set ${name} --endpoint ${world.addresses[name]}`);
  await world.set('p/run', 'first');
  world.reach('eu');
  const words = [
    'dist/lib/env-cli.js',
    ...'run p/run --watch --region-contexts eu,us -- sh -c'.split(' '),
    'echo $A; [ $A = last ] || exec sleep 50',
  ];
  const child = spawn(process.execPath, words, { env: { XDG_CONFIG_HOME: folder, PATH: process.env['PATH'] }, timeout: waitMs });
  const closed = once(child, 'close');
  expect(String(await once(child.stdout, 'data'))).toBe('first\n');
  const next = once(child.stdout, 'data');
  world.reach('us');
  await world.set('p/run', 'last');
  expect([String(await next), await closed]).toEqual(['last\n', [0, null]]);
});
