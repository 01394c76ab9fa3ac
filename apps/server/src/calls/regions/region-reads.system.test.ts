import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { metaKeys } from '@env-cli/keyspace';
import { Consistency, Environments } from '@env-cli/wire';

import { PlacedRegions } from '../../testing/placed-regions.ts';
import { decodeReadToken } from '../cursors/read-token.ts';
import { Reads } from '../reads/reads.ts';
import type { Snapshot } from '../reads/snapshot.ts';
import { unlimitedRights } from '../rights/caller-rights.ts';

let regions: PlacedRegions;
beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us', 'ap']);
  await regions.place('p/');
});
afterEach(() => regions.heal());
afterAll(() => regions.close());

const eventual = { consistency: Consistency.EVENTUAL };
const yours = (token: string) => ({ consistency: Consistency.READ_YOUR_WRITES, token });

/** Lets the feeds continue after both copies have received the reads that were started before. */
async function releaseFeeds(): Promise<void> {
  await Promise.all([regions.value('us', 'local'), regions.value('ap', 'local')]);
  regions.heal();
}

test('every kind of strong read at a copy waits for the writes of the home', async () => {
  regions.holdFeeds();
  const name = 'p/strong';
  const variables = [{ name: 'A', value: 's', secret: true }];
  await regions.call('eu', 'write', { operations: [{ environment: name, action: { case: 'create', value: { variables } } }] });
  const reads = Promise.all([
    regions.call('us', 'get', { name }),
    regions.call('us', 'batchGet', { names: ['local', name] }),
    regions.call('us', 'list', {}),
    regions.call('us', 'history', { name }),
    regions.call('us', 'diff', { name: 'local', otherName: name }),
    regions.call('us', 'compareSecrets', { name, candidates: [{ name: 'A', content: { case: 'value', value: 's' } }] }),
  ]);
  await releaseFeeds();
  expect(await reads).toMatchObject([
    { environment: { name } },
    { missing: [] },
    { environments: [{ name: 'local' }, { name }] },
    { changes: [{ environment: name }] },
    { rightExists: true },
    { results: [{ match: 1 }] },
  ]);
});

test('a token carries a write of the home through the responses of another region', async () => {
  await regions.set('ap', 'p/chain', 'old');
  regions.holdFeeds();
  const written = await regions.set('eu', 'p/chain', 'new');
  await regions.value('us', 'local', yours(written.header!.token));
  const { token } = (await regions.set('us', 'local', 'other')).header!;
  const reads = Promise.all([regions.value('us', 'p/chain', yours(token)), regions.value('ap', 'p/chain', yours(token))]);
  await releaseFeeds();
  expect(await reads).toEqual(['new', 'new']);
});

test('a mark needs the leader once, and leaves the tokens when all copies cover it', async () => {
  const { member } = regions.all.get('us');
  regions.holdFeeds();
  const options = yours((await regions.set('eu', 'p/mark', '1')).header!.token);
  const marksAfter = async (name: string) =>
    decodeReadToken(member.identity, (await regions.call('us', 'get', { name, options })).header!.token, 'token').marks;
  expect(await marksAfter('local')).toHaveLength(1);
  member.leaderless = true;
  expect(await marksAfter('local').finally(() => (member.leaderless = false))).toHaveLength(1);
  regions.heal();
  expect(await marksAfter('p/mark')).toBeUndefined();
});

test('the reads of one state read the federation once', () => {
  const { member, server } = regions.all.get('us');
  const reads = server.modules.get(Reads);
  const snapshot = { tables: member.tables, rights: unlimitedRights } as unknown as Snapshot;
  const get = jest.spyOn(member.tables, 'get');
  for (const name of ['a', 'b'])
    reads.regions!.isServedBy(snapshot, { namespace: 'default', names: [name], isPast: false }, reads.requirementsOf(undefined));
  expect(get.mock.calls.filter(([, key]) => key === metaKeys.feeds)).toHaveLength(1);
  get.mockRestore();
});

test('during a first fill, no environment of the home counts as missing', async () => {
  await regions.set('eu', 'filled/a', '1');
  regions.holdFeeds();
  await regions.place('filled/', {}, () => true);
  const read = regions.value('us', 'filled/a', eventual);
  await expect(regions.call('us', 'list', { options: eventual }, 2_000)).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    reason: 'COPY_INCOMPLETE',
  });
  regions.heal();
  expect(await read).toBe('1');
});

test('an eventual read says whether it can mix two states of the home', async () => {
  await regions.place('mixed/');
  for (const name of ['a', 'b', 'z']) await regions.set('us', `mixed/${name}`, '1');
  const flags = async () => [
    (await regions.call('us', 'batchGet', { names: ['mixed/a', 'mixed/b'], options: eventual })).mixed,
    (await regions.call('us', 'batchGet', { names: ['mixed/a', 'mixed/z'], options: eventual })).mixed,
    (await regions.call('us', 'list', { prefix: 'mixed/', options: eventual })).mixed,
  ];
  await regions.holdInFill('us', 'mixed/', 'mixed/m');
  expect(await flags()).toEqual([false, true, true]);
  regions.heal();
  await regions.value('us', 'mixed/z');
  expect(await flags()).toEqual([false, false, false]);
});

test('a dropped copy ends its watches without deletions, and its names are refused', async () => {
  await regions.place('dropped/');
  const { revision } = await regions.set('us', 'dropped/a', '1');
  const stream = regions.all.get('us').client.stream(Environments, 'watch');
  const next = async () => (await stream.find(({ event }) => event.case !== 'progress')).event;
  const start = (watchId: bigint, prefix: string) => {
    stream.send({
      watchId,
      action: { case: 'start', value: { scope: { case: 'prefix', value: prefix }, startRevision: revision + 1n } },
    });
    return next();
  };
  const ended = { case: 'ended', value: { status: { message: expect.stringContaining('no copy of dropped/') } } };
  await start(1n, 'dropped/empty');
  await start(2n, '');
  await regions.place('dropped/', { copies: ['eu'] });
  expect([await next(), await next(), await start(3n, 'dropped/')]).toMatchObject([ended, ended, ended]);
  await start(4n, '');
  await regions.set('us', 'local', 'after');
  expect(await next()).toMatchObject({ value: { changes: [{ environment: 'local' }] } });
  stream.cancel();
  await expect(regions.value('us', 'dropped/a', eventual)).rejects.toMatchObject({ reason: 'NOT_HOME', facts: { home: 'eu' } });
  expect((await regions.call('us', 'list', {})).absentPrefixes).toEqual(['dropped/']);
});

test('a delayed copy serves eventual reads, and other calls only if they name the home', async () => {
  await regions.place('slow/');
  await regions.set('us', 'slow/a', 'old');
  await regions.place('slow/', { delays: [{ region: 'us', ms: 600_000 }] });
  const refusal = { reason: 'NOT_HOME', facts: { home: 'eu', copy: 'delayed', forwards: 'true' } };
  await expect(regions.value('us', 'slow/a')).rejects.toMatchObject(refusal);
  await expect(regions.set('us', 'slow/a', 'new')).rejects.toMatchObject(refusal);
  expect(await regions.value('us', 'slow/a', eventual)).toBe('old');
  await regions.set('us', 'slow/a', 'new', { home: 'eu' });
  expect(await regions.value('us', 'slow/a', { home: 'eu' })).toBe('new');
  await expect(regions.value('us', 'local', { home: 'eu' })).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
});

test('without its home, a copy serves all reads for which it can prove the consistency', async () => {
  const { token } = (await regions.set('eu', 'p/cut', '1')).header!;
  const { modifyRevision: revision } = (await regions.call('us', 'get', { name: 'p/cut' })).environment!;
  regions.all.cut('eu');
  for (const options of [eventual, yours(token), { ...eventual, maxLag: { seconds: 600n } }, { revision }])
    expect(await regions.value('us', 'p/cut', options)).toBe('1');
  for (const options of [{}, { ...eventual, maxLag: { nanos: 1_000_000 } }])
    await expect(regions.value('us', 'p/cut', options)).rejects.toMatchObject({
      reason: 'HOME_UNREACHED',
      facts: { home: 'eu' },
    });
  expect(await regions.value('us', 'local', { token })).toBeDefined();
});
