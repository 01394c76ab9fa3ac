import { durationMs } from '@bufbuild/protobuf/wkt';
import { type Client, connect, type Lag, type Watch } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { Environments, unknownLagMs } from '@env-cli/wire';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { PlacedRegions } from '../../testing/placed-regions.ts';

const waitMs = 30_000;
let regions: PlacedRegions;
let eu: Client;
let us: Client;

beforeAll(async () => {
  regions = await PlacedRegions.start(['eu', 'us']);
  await regions.place('p/');
  await regions.set('us', 'p/a', '1');
  regions.measureLags({ intervalMs: 50, problemAfterMs: 500 });
  const options = { followLeader: false, consistency: 'eventual' } as const;
  eu = await connect(regions.all.get('eu').server.address, options);
  us = await connect(regions.all.get('us').server.address, options);
});
afterEach(async () => {
  regions.all.get('eu').member.leaderless = false;
  regions.heal();
  await until(async () => (await lagAt(us))?.problem === null, waitMs);
});
afterAll(async () => {
  await Promise.all([eu.close(), us.close()]);
  await regions.close();
});

const lagAt = async (client: Client, name = 'p/a'): Promise<Lag | undefined> => (await client.environments.get(name)).lag;

/** Regular progress comes after two minutes in these tests, so only a change of the lag sends an event. */
async function nextLag(watch: Watch, accepts: (lag: Lag | undefined) => boolean): Promise<Lag | undefined> {
  for (let lag = watch.lag; ; lag = ((await watch.next()).value as { lag?: Lag }).lag) if (accepts(lag)) return lag;
}

test('a copy reports a lag, and a home, a local name and a strong read have none', async () => {
  await until(async () => (await lagAt(us))!.ageMs < unknownLagMs, waitMs);
  expect((await us.environments.batchGet(['local', 'p/a'])).lag).toBeDefined();
  expect(await us.environments.get('p/a', { consistency: 'strong' })).not.toHaveProperty('lag');
  await until(async () => (await lagAt(eu)) === undefined && (await lagAt(us, 'local')) === undefined, waitMs);
});

test.each([
  ['is cut off', () => regions.all.cut('us'), /^the region us does not reach eu, the home of p\//],
  ['gets no changes', () => regions.holdFeeds(), /^the copy of p\/ in the region us is behind its home/],
])('a copy that %s reports at least the age of a missing write, and an idle watch learns of it', async (how, stop, problem) => {
  const watch = us.environments.watch({ prefix: 'p/', progress: true });
  await watch.started;
  stop();
  await regions.set('eu', 'p/a', how);
  const writtenMs = performance.now();
  await nextLag(watch, (lag) => problem.test(lag?.problem ?? ''));
  const trueAgeMs = performance.now() - writtenMs;
  expect((await lagAt(us))!.ageMs).toBeGreaterThanOrEqual(trueAgeMs);
  regions.heal();
  await nextLag(watch, (lag) => lag?.problem === null);
  await watch.return();
});

test('a watch that starts in the past does not get the lag of the present', async () => {
  const { revision } = await regions.set('us', 'p/a', 'past');
  const beforeMs = performance.now();
  await regions.set('us', 'p/a', 'present');
  const writtenMs = performance.now();
  await until(async () => performance.now() - (await lagAt(us))!.ageMs > writtenMs + (writtenMs - beforeMs), waitMs);
  const stream = regions.all.get('us').client.stream(Environments, 'watch');
  const trueAgeMs = performance.now() - writtenMs;
  stream.send({
    watchId: 1n,
    action: { case: 'start', value: { scope: { case: 'name', value: 'p/a' }, startRevision: revision + 1n } },
  });
  const { event, lag } = (await stream.next())!;
  expect([event.case, durationMs(lag!.age!) >= trueAgeMs]).toEqual(['started', true]);
  stream.call.cancel();
});

test('a delayed copy reports its age, and has no problem', async () => {
  await regions.place('late/');
  await regions.set('us', 'late/a', '1');
  await regions.place('late/', { delays: [{ region: 'us', ms: 3_600_000 }] });
  regions.all.get('eu').member.nowMs = Date.now();
  await regions.set('eu', 'late/a', '2');
  await until(async () => {
    const { ageMs, problem } = (await lagAt(us, 'late/a'))!;
    return ageMs > 1_000 && problem === null;
  }, waitMs);
  expect((await us.environments.get('late/a')).environment.variables[0]?.value).toBe('1');
});

test('a member that starts at a delayed copy reports the delay as its age', async () => {
  const delayMs = 3_600_000;
  const started = await PlacedRegions.start(['eu', 'us']);
  const client = await connect(started.all.get('us').server.address, { followLeader: false, consistency: 'eventual' });
  try {
    await started.place('p/');
    await started.set('us', 'p/a', 'due');
    await started.place('p/', { delays: [{ region: 'us', ms: delayMs }] });
    started.all.get('eu').member.nowMs = Date.now();
    await started.set('eu', 'p/a', 'held');
    started.measureLags({ intervalMs: 50, problemAfterMs: waitMs });
    await until(async () => (await lagAt(client))?.problem === null && (await lagAt(client))!.ageMs < 2 * delayMs, waitMs);
    const { environment, lag } = await client.environments.get('p/a');
    expect([environment.variables[0]?.value, lag!.ageMs >= delayMs]).toEqual(['due', true]);
  } finally {
    await client.close();
    await started.close();
  }
});

test('a member without a leader reports a lag for all names', async () => {
  const watch = eu.environments.watch({ name: 'local', progress: true });
  await watch.started;
  regions.all.get('eu').member.leaderless = true;
  expect(await nextLag(watch, Boolean)).toMatchObject({ problem: expect.stringContaining('does not follow a leader') });
  regions.all.get('eu').member.leaderless = false;
  await nextLag(watch, (lag) => lag === undefined);
  await watch.return();
});
