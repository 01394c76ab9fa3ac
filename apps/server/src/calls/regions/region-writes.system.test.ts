import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { takeHome } from '@env-cli/federation';
import { ownRegion, placedAt } from '@env-cli/regions';
import { Cluster, Consistency, View } from '@env-cli/wire';

import { createOperation, keepOperation, restoreOperation, setOperation } from '../../testing/operations.ts';
import { PlacedRegions } from '../../testing/placed-regions.ts';
import { HomeSessions } from './home-sessions.ts';

let regions: PlacedRegions;
beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us', 'ap']);
  await regions.place('p/');
});
afterEach(() => regions.heal());
afterAll(() => regions.close());

const eventual = { consistency: Consistency.EVENTUAL };
const at = (environment: string, value: bigint) => ({
  conditions: [{ environment, demand: { case: 'modifyRevision', value } as const }],
});
const variableAt = (environment: string, value: bigint) => ({
  conditions: [
    { environment, demand: { case: 'variable', value: { name: 'A', demand: { case: 'modifyRevision', value } } } as const },
  ],
});

test('the first write of a session at a copy takes one call, and returns the revision of the copy', async () => {
  const before = regions.sent('us', 'call');
  const { revision } = await regions.set('us', 'p/first', '1', { session: await regions.session('us') });
  expect([regions.sent('us', 'call') - before, regions.sent('us', 'confirm')]).toEqual([1, 0]);
  const [copied] = (await regions.call('us', 'history', { name: 'p/first', options: eventual })).changes;
  const [written] = (await regions.call('eu', 'history', { name: 'p/first' })).changes;
  expect(copied).toMatchObject({
    revision,
    principal: 'unauthenticated via us',
    origin: { region: 'eu', revision: written!.revision, time: written!.time },
  });
  expect(written!.origin).toBeUndefined();
});

test('concurrent writes to one environment each return their own revision', async () => {
  const results = await Promise.all(Array.from({ length: 20 }, (_, n) => regions.set('us', 'p/hot', String(n))));
  for (const [n, { revision }] of results.entries()) expect(await regions.value('us', 'p/hot', { revision })).toBe(String(n));
});

test('a write whose feed is late returns no revision, and a token that waits for it', async () => {
  await regions.set('us', 'p/late', 'old');
  regions.holdFeeds();
  const { revision, changed, header } = await regions.set('us', 'p/late', 'new', {}, 3_000);
  expect([revision, changed, await regions.value('us', 'p/late', eventual)]).toEqual([0n, true, 'old']);
  const read = regions.value('us', 'p/late', { ...eventual, token: header!.token });
  await regions.value('us', 'local');
  regions.heal();
  expect(await read).toBe('new');
});

test('a condition that holds only in an outdated copy fails, and the refusal has the revision of the copy', async () => {
  const { revision } = await regions.set('us', 'p/cas', '1');
  regions.holdFeeds();
  await regions.set('eu', 'p/cas', '2');
  const { network } = regions.all;
  const hold = network.beforeResponse!;
  network.beforeResponse = async (method) => (method === 'call' ? regions.heal() : hold(method));
  const facts = { current_revision: String(revision + 1n) };
  await expect(regions.set('us', 'p/cas', '3', at('p/cas', revision))).rejects.toMatchObject({
    reason: 'CONDITION_FAILED',
    facts,
  });
  await expect(regions.call('us', 'write', { operations: [createOperation('p/cas', {})] })).rejects.toMatchObject({
    reason: 'ENVIRONMENT_EXISTS',
    facts,
  });
});

test('a condition on a variable ignores changes of other variables that the copy lacks', async () => {
  const { revision } = await regions.set('us', 'p/var', '1');
  regions.holdFeeds();
  await regions.call('eu', 'write', { operations: [setOperation('p/var', { B: 'other' })] });
  const { network } = regions.all;
  const hold = network.beforeResponse!;
  network.beforeResponse = async (method) => (method === 'call' ? regions.heal() : hold(method));
  await regions.set('us', 'p/var', '2', variableAt('p/var', revision));
  await expect(regions.set('us', 'p/var', '3', variableAt('p/var', revision))).rejects.toMatchObject({
    reason: 'CONDITION_FAILED',
  });
});

test('the retry of a conditional write that succeeded returns its first result', async () => {
  const rest = { ...at('p/retry', (await regions.set('us', 'p/retry', '1')).revision), session: await regions.session('us') };
  const { revision } = await regions.set('us', 'p/retry', '2', rest);
  await regions.set('us', 'p/retry', '3');
  expect(await regions.set('us', 'p/retry', '2', rest)).toMatchObject({ revision, replayed: true });
  expect(await regions.value('eu', 'p/retry')).toBe('3');
});

test('a restore at a copy names its revision, also if the home has compacted the write of that state', async () => {
  const { revision } = await regions.set('us', 'p/back', 'good');
  const floor = await regions.set('eu', 'p/other', '1');
  await regions.set('us', 'p/back', 'bad');
  await regions.value('ap', 'p/back');
  await regions.all.get('eu').client.call(Cluster, 'compact', { revision: floor.revision });
  await regions.call('us', 'write', { operations: [restoreOperation('p/back', revision)] });
  expect(await regions.value('eu', 'p/back')).toBe('good');
  await expect(regions.call('us', 'write', { operations: [restoreOperation('p/back', 1n)] })).rejects.toMatchObject({
    reason: 'ENVIRONMENT_NOT_FOUND',
  });
});

test('a forwarded write can keep a value and wait for the mirrors of the home', async () => {
  await regions.set('us', 'p/kept', 'value');
  const operations = [keepOperation('p/kept', 'A', { secret: true })];
  expect(await regions.call('us', 'write', { operations, awaitMirrors: { names: ['none'] } })).toMatchObject({
    mirrorsBehind: ['none'],
  });
  expect([await regions.value('us', 'p/kept'), await regions.value('us', 'p/kept', { view: View.FULL })]).toEqual([
    undefined,
    'value',
  ]);
});

test('a write to a local and a copied environment is refused', async () => {
  const operations = [setOperation('p/a', { A: '1' }), setOperation('local', { A: '1' })];
  await expect(regions.call('us', 'write', { operations })).rejects.toMatchObject({ reason: 'SEVERAL_HOMES' });
});

test('after a planned move, no region executes a retry again, and revisions from before still work', async () => {
  await regions.place('moved/');
  const sessions = new Map<string, Awaited<ReturnType<PlacedRegions['session']>>>();
  for (const name of ['eu', 'us', 'ap']) {
    sessions.set(name, await regions.session(name));
    await regions.set(name, 'moved/a', name, { session: sessions.get(name) });
  }
  const { revision } = await regions.set('ap', 'moved/a', 'before');
  await regions.move('moved/', 'eu', 'us');
  await regions.set('ap', 'moved/a', 'after', at('moved/a', revision));
  for (const [name, session] of sessions)
    await expect(regions.set(name, 'moved/a', name, { session })).rejects.toMatchObject({ reason: 'SESSION_UNKNOWN' });
  await regions.call('ap', 'write', { operations: [restoreOperation('moved/a', revision)] });
  expect(await regions.value('eu', 'moved/a')).toBe('before');
});

test('after a forced move, the new home does not execute a retry again', async () => {
  await regions.place('forced/');
  const session = await regions.session('us');
  await regions.set('us', 'forced/a', '1', { session });
  regions.all.cut('eu');
  await expect(regions.set('us', 'forced/a', '2')).rejects.toMatchObject({ reason: 'HOME_UNREACHED' });
  await takeHome(regions.all.get('us').operation, { namespace: 'default', prefix: 'forced/', acceptsIncomplete: false });
  await expect(regions.set('us', 'forced/a', '1', { session })).rejects.toMatchObject({ reason: 'SESSION_UNKNOWN' });
  await regions.all.get('ap').until((known) => placedAt(known, 'default', 'forced/')?.placement.tenure.homeName === 'us');
  await regions.set('ap', 'forced/a', '3', { session: await regions.session('ap') });
  expect(await regions.value('us', 'forced/a')).toBe('3');
});

test('a closed session is closed at its home five minutes later', async () => {
  const home = ownRegion((await regions.all.get('eu').region.local.federation('any'))!);
  const sent: string[] = [];
  const sessions = new HomeSessions({ forward: async (to, { path }) => Uint8Array.of(sent.push(`${to.name} ${path}`)) });
  jest.useFakeTimers();
  try {
    sessions.note(new Uint8Array(16), home);
    sessions.closeLater({ identity: { principal: 'alice', groups: [] } }, new Uint8Array(16));
    jest.advanceTimersByTime(299_999);
    expect(sent).toEqual([]);
    jest.advanceTimersByTime(1);
    expect(sent).toEqual(['eu /envcli.v1.Sessions/Close']);
  } finally {
    jest.useRealTimers();
  }
});
