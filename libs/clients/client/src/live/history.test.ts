import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';

import { until } from '@env-cli/support/testing';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { connect } from '../client.ts';
import { connectRegions } from '../router/connect-regions.ts';
import { DeviceFaults } from '../testing/device-faults.ts';
import { FakeHistory, FakeHistoryMember, historyName } from '../testing/fake-history-member.ts';
import { type HistoryProblem, historyProblemOf } from './history.ts';
import type { LiveOptions } from './live-options.ts';
import type { Live } from './live.ts';

type Till = Live<{ readonly K: string }>;

const key = randomBytes(32);
const ended: (() => unknown)[] = [];
let directory: string;
let member: FakeHistoryMember;
let device: DeviceFaults;

beforeEach(async () => {
  directory = useFolder();
  device = await DeviceFaults.install();
  member = await new FakeHistoryMember().connect();
  member.set('1');
  member.set('2');
});
afterEach(async () => {
  for (const end of ended.splice(0)) await end();
  member.close();
  device.restore();
});

async function start(options: LiveOptions = {}, addresses = member.address): Promise<Till> {
  const client = await connect(addresses, { lazy: true, connectTimeoutMs: 100, backoff: { initialMs: 1, maxMs: 5 } });
  ended.push(() => client.close());
  const cache = { directory, key, ageMsMax: 600_000, afterMs: 60_000 };
  return client.live(historyName, { cache, consistency: 'eventual', timeoutMs: Infinity, ...options });
}

async function follows(live: Till, value: string): Promise<Till> {
  await until(() => live.status.state === 'following' && live.get('K') === value && live.saving === null);
  return live;
}

/** The value that the client keeps during this outage, or null if it has withdrawn it. */
async function keptIn(problem: HistoryProblem, live: Till): Promise<string | null> {
  await until(() => live.status.problem !== null && historyProblemOf(live.status.problem) === problem);
  await live.ready;
  return live.status.state === 'away' && !live.status.deleted ? live.get('K') : null;
}

/** Without the temporary file of a write that is being repeated. */
function cacheFiles(): string[] {
  return readdirSync(directory).filter((name) => name.endsWith('.live'));
}

async function replaceBy(history: FakeHistory, token: FakeHistoryMember['token'] = 'valid'): Promise<void> {
  Object.assign(member, { history, token });
  await member.connect();
}

test('a member from before a restore is an outage, also after a restart, and the client finds a restored member', async () => {
  const before = member.history;
  const live = await follows(await start(), '2');
  await replaceBy(before.restored(1));
  await follows(live, '1');
  member.set('5');
  await follows(live, '5');
  const restored = await new FakeHistoryMember(member.history).connect();
  ended.push(() => restored.close());
  await replaceBy(before);
  expect(await keptIn('replaced-cluster', live)).toBe('5');
  await live.close();
  expect(await keptIn('replaced-cluster', await start())).toBe('5');
  await follows(await start({}, `${member.address},${restored.address}`), '5');
});

test('a token that a restore has lost is an outage, also after a restart, and its deletion is a revocation', async () => {
  const live = await follows(await start(), '2');
  await replaceBy(member.history.restored(2), 'lost');
  expect(await keptIn('lost-access', live)).toBe('2');
  await live.close();
  const next = await start();
  expect(await keptIn('lost-access', next)).toBe('2');
  await replaceBy(member.history, 'deleted');
  await until(() => next.status.deleted && cacheFiles().length === 0);
});

test('a token that is unknown in the history that has accepted it is revoked', async () => {
  const live = await follows(await start(), '2');
  await replaceBy(member.history.restored(1));
  await follows(live, '1');
  await replaceBy(member.history, 'lost');
  await until(() => live.status.problem?.reason === 'TOKEN_REJECTED' && cacheFiles().length === 0);
  expect(live.status.deleted).toBe(true);
});

test('a new cluster is an outage until it has the environment', async () => {
  const live = await follows(await start(), '2');
  await replaceBy(new FakeHistory({ clusterId: 'b'.repeat(32) }));
  expect(await keptIn('empty-cluster', live)).toBe('2');
  expect(await keptIn('empty-cluster', await start())).toBe('2');
  member.set('new');
  await follows(live, 'new');
});

test('a client follows a cluster that has lost its revisions, even if the environment returns only later', async () => {
  await (await follows(await start(), '2')).close();
  await replaceBy(new FakeHistory());
  member.stop();
  const live = await (await start()).ready;
  await member.resume();
  await until(() => member.isWatched && member.strongReads > 0);
  member.set('new');
  expect((await follows(live, 'new')).status).toMatchObject({ source: 'cluster', revision: 1 });
});

test.each([1, 2])(
  'with %d regions, a new cluster is an outage for a client that has only the origin of its values',
  async (count) => {
    const other = await new FakeHistoryMember().connect();
    ended.push(() => other.close());
    other.stop();
    const regions = [member, other].slice(0, count).map(({ address }, at) => ({ name: `r${at}`, addresses: address }));
    const startRouted = async (continues: readonly string[]): Promise<Till> => {
      const router = await connectRegions(regions, { connectTimeoutMs: 100, backoff: { initialMs: 1, maxMs: 5 } });
      ended.push(() => router.close());
      return router.live(historyName, { continues, timeoutMs: Infinity });
    };
    const { origin } = await follows(await startRouted([]), '2');
    await replaceBy(new FakeHistory({ clusterId: 'b'.repeat(32) }));
    const live = await startRouted([origin]);
    await until(() => live.status.state === 'ended' || live.status.problem?.message.includes('does not have them'));
    expect(live.status.state).toBe('starting');
    member.set('new');
    await follows(live, 'new');
  },
);

test('a restored region replaces no values before it has rejoined', async () => {
  const live = await follows(await start(), '2');
  const restored = member.history.restored(1);
  member.behind = { revision: restored.revision, sinceMs: -(2 ** 31) * 1000 };
  await replaceBy(restored);
  await until(() => live.status.problem?.message === 'the home is silent');
  expect(live.get('K')).toBe('2');
  expect(live.status.ageMs).toBeLessThan(600_000);
  member.behind = null;
  member.set('3');
  await follows(live, '3');
});

test.each([0, 1])('after a restart, a member at revision %d does not replace the cache by its older state', async (revision) => {
  await (await follows(await start(), '2')).close();
  member.behind = { revision };
  expect((await (await start()).ready).get('K')).toBe('2');
});

test('a cache is not used if newer values are in use', async () => {
  await (await follows(await start(), '2')).close();
  member.set('3');
  const { origin } = await follows(await start({ cache: undefined as never }), '3');
  member.stop();
  const live = await start({ continues: ['no origin', origin] });
  await until(() => live.status.problem !== null);
  expect(live.status).toMatchObject({
    source: null,
    cache: { problem: expect.stringContaining('newer values are already in use') },
  });
});

test('the age includes the lag of a copy, also after a restart', async () => {
  const live = await follows(await start(), '2');
  member.behind = { revision: 2, sinceMs: performance.now() };
  device.pass(200_000);
  member.report();
  await until(() => live.status.problem?.reason === 'HOME_UNREACHED');
  expect(live.status.ageMs).toBeGreaterThanOrEqual(200_000);
  await live.close();
  await (await (await start()).ready).close();
  member.stop();
  expect((await (await start()).ready).status.ageMs).toBeGreaterThanOrEqual(200_000);
});

test('a cache that looks too old is used when the clock is corrected', async () => {
  await (await follows(await start(), '2')).close();
  member.stop();
  device.clockErrorMs = 20 * 86_400_000;
  const live = await start();
  await until(() => live.status.problem !== null);
  expect(live.status).toMatchObject({ source: null, cache: { problem: expect.stringContaining('s old') } });
  device.clockErrorMs = 0;
  expect((await live.ready).status).toMatchObject({ source: 'cache', cache: { problem: null } });
});

test('an unchanged cache is confirmed after a tenth of its maximum age', async () => {
  const live = await follows(await start(), '2');
  const firstMs = live.status.cache!.confirmedTime!.getTime();
  device.pass(61_000);
  member.report();
  // A second write of the start can still be on its way.
  await until(() => live.status.cache!.confirmedTime!.getTime() - firstMs > 60_000);
  expect(live.status.cache!.problem).toBeNull();
});

test('on a full disk, a cache stays while it has the newest values, and returns when there is space', async () => {
  const live = await follows(await start(), '2');
  device.isCacheDiskFull = true;
  device.pass(61_000);
  member.report();
  await until(() => live.status.cache!.problem?.endsWith('(ENOSPC)'));
  expect(cacheFiles()).toHaveLength(1);
  member.set('3');
  await follows(live, '3');
  expect([cacheFiles(), live.status.cache!.problem]).toEqual([[], expect.stringContaining('needs the cluster')]);
  device.isCacheDiskFull = false;
  member.report();
  await until(() => live.status.cache!.problem === null);
  expect(cacheFiles()).toHaveLength(1);
});
