import { afterEach, expect, test } from '@jest/globals';

import { StoreHarness } from '../testing/store-harness.ts';
import { MemoryPlatform } from './testing/memory-platform.ts';
import { markerBytesOf } from './workload-marker.ts';
import { openOn, targetOf } from './testing/workload-under-test.ts';

const healthy = { state: 'healthy', progress: 'it runs' } as const;
const progressing = { state: 'progressing', progress: '0 of 2 tasks run' } as const;
const failed = { state: 'failed', progress: 'the tasks exit with code 1' } as const;

const opened: StoreHarness[] = [];
afterEach(async () => {
  for (const harness of opened.splice(0)) await harness.close();
});

async function mirrorTo(platform: MemoryPlatform, options: Parameters<typeof targetOf>[0] = {}) {
  const harness: StoreHarness = new StoreHarness((definition, context) =>
    openOn(platform, targetOf(options), () => harness.host.nowMs())(definition, context),
  );
  opened.push(harness);
  harness.define({ layout: 'blob', deleteShareMaxPercent: 100 });
  const worker = await harness.startLeader();
  return { harness, status: (environment: string) => worker.status(1, environment, null)?.status };
}

function servicesNamed(...names: readonly string[]): MemoryPlatform {
  const platform = new MemoryPlatform();
  for (const name of names) platform.deploy(name, { PORT: '80' });
  return platform;
}

test('a workload that must not get secrets stays unchanged, and the status names the secret whose plain value it has', async () => {
  const platform = servicesNamed('shop');
  const { harness, status } = await mirrorTo(platform, { plain_values: 'off' });
  harness.cluster.plainNames.add('A');
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  harness.cluster.plainNames.clear();
  harness.cluster.write('shop', { A: '2', B: '3' });
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', A: '1' });
  expect(status('shop')?.variables).toMatchObject([
    { variable: 'A', reason: expect.stringMatching(/^the plain value of A is still exposed/) },
    { variable: 'B', reason: expect.stringMatching(/^it is a secret/) },
  ]);
});

test('the variables of other owners keep their value and position, and the status names the revision that runs', async () => {
  const platform = servicesNamed('shop');
  const { harness, status } = await mirrorTo(platform);
  const revision = harness.cluster.write('shop', { A: '1', B: '2' });
  await harness.settled();
  expect(Object.entries(platform.contentOf('shop'))).toEqual([
    ['PORT', '80'],
    ['A', '1'],
    ['B', '2'],
  ]);
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', A: '1' });
  expect(harness.cluster.reports.at(-1)?.status.reason).toBe(`service shop runs revision ${revision + 1}`);
  expect(status('shop')?.state ?? 'SYNCED').toBe('SYNCED');
});

test('the status names what keeps users from a complete change', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  platform.rolloutOf = () => ({ ...healthy, warning: 'it gets no traffic' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(harness.cluster.reports.at(-1)?.status.reason).toBe('service shop runs revision 1 (it gets no traffic)');
});

test('the status says that the health of a workload was not checked, and why', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  platform.rolloutOf = () => ({ ...healthy, uncheckedReason: 'it is stopped', warning: 'it gets no traffic' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(harness.cluster.reports.at(-1)?.status.reason).toContain('(health not checked: it is stopped; it gets no traffic)');
});

test('the status says that the health was not checked also if the mirror completes the rollout itself', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  platform.rolloutOf = () => progressing;
  platform.advance = async () => {
    platform.rolloutOf = () => ({ ...healthy, uncheckedReason: 'it starts on demand' });
    return healthy;
  };
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(harness.cluster.reports.at(-1)?.status.reason).toContain('health not checked: it starts on demand');
});

test.each([
  [false, 'send-mail-shop-eu-1'],
  [true, 'send_mail-shop-eu-1'],
])('with keepsLiterals %s, a name template gives the workload %s', (keepsLiterals, key) => {
  const [names] = targetOf({ name_template: 'send_mail-{environment}' }, keepsLiterals).names;
  expect([names!.key('shop/eu_1', ''), names!.environmentOf(key)]).toEqual([key, 'shop-eu-1']);
});

test('a variable with the name of a marker is refused, and the workload does not change', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { ENV_CLI_MIRROR_0: 'x', A: '1' });
  await harness.settled();
  expect(platform.changes).toEqual([]);
  expect(harness.output()).toContain('names that start with ENV_CLI_MIRROR_ describe mirrors in a workload');
});

test('the size of a marker is known before it is written', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { FIRST: '1', SECOND: '2' });
  await harness.settled();
  harness.cluster.write('shop', { FIRST: '2', SECOND: '2' });
  await harness.settled();
  const [marker] = [...platform.workloads.get('shop')!.variables].filter(([name]) => name.startsWith('ENV_CLI_MIRROR_'));
  const bytesMax = markerBytesOf('shop', ['FIRST', 'SECOND']);
  expect(marker!.join('').length).toBeLessThanOrEqual(bytesMax);
  expect(bytesMax).toBeLessThan(800);
});

test('the workloads of an environment restart one after the other', async () => {
  const platform = servicesNamed('canary', 'web');
  const { harness } = await mirrorTo(platform, { name_template: 'canary,web' });
  platform.rolloutOf = (name) => (name === 'canary' ? progressing : healthy);
  harness.cluster.write('shop', { A: '1' });
  await harness.advance(30_000);
  expect([platform.contentOf('canary'), platform.contentOf('web')]).toEqual([{ PORT: '80', A: '1' }, { PORT: '80' }]);
  platform.rolloutOf = () => healthy;
  await harness.settled();
  expect(platform.changes).toEqual(['canary', 'web']);
});

test('after a failure the mirror restores the previous revision, restarts no other workload, and tries again after a change', async () => {
  const platform = servicesNamed('canary', 'web');
  const { harness } = await mirrorTo(platform, { name_template: 'canary,web' });
  harness.cluster.write('shop', { A: 'good' });
  await harness.settled();
  platform.rolloutOf = (_name, variables) => (variables.get('A') === 'bad' ? failed : healthy);
  harness.cluster.write('shop', { A: 'bad', B: 'new' });
  await harness.settled();
  const expected = { PORT: '80', A: 'good' };
  expect([platform.contentOf('canary'), platform.contentOf('web')]).toEqual([expected, expected]);
  expect(harness.cluster.reports.at(-1)).toMatchObject({ kind: 'failed' });
  expect(harness.output()).toContain('did not become healthy with revision 2, and the mirror restored revision 1');
  await harness.advance(1_500_000);
  expect(platform.changes).toEqual(['canary', 'web', 'canary', 'canary']);
  harness.cluster.write('shop', { A: 'better' });
  await harness.settled();
  expect(platform.contentOf('web')).toEqual({ PORT: '80', A: 'better' });
});

test('a failed first delivery removes the new variables, and keeps those that the workload had', async () => {
  const platform = servicesNamed('shop');
  platform.rolloutOf = (_name, variables) => (variables.has('BROKEN') ? failed : healthy);
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { PORT: '80', BROKEN: '1' });
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80' });
});

test('with the policy leave, the failed revision stays', async () => {
  const platform = servicesNamed('shop');
  platform.rolloutOf = () => failed;
  const { harness } = await mirrorTo(platform, { on_failure: 'leave' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', A: '1' });
  expect(harness.output()).toContain('service shop does not become healthy with revision 1 (the tasks exit with code 1)');
});

test('a revision that the history no longer contains cannot be restored, and the status says so', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  platform.rolloutOf = (_name, variables) => (variables.get('A') === '2' ? failed : healthy);
  harness.cluster.write('shop', { A: '2' });
  harness.cluster.compact();
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', A: '2' });
  expect(harness.output()).toContain('revision 1 cannot be restored: it is no longer in the history of the cluster');
});

test('a restart that does not end in time counts as failed', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform, { rollout_timeout_ms: '60000' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  platform.rolloutOf = (_name, variables) => (variables.get('A') === '2' ? progressing : healthy);
  harness.cluster.write('shop', { A: '2' });
  await harness.advance(50_000);
  expect(platform.contentOf('shop')).toMatchObject({ A: '2' });
  await harness.settled();
  expect(platform.contentOf('shop')).toMatchObject({ A: '1' });
});

test('a failed change of another program is no reason for a rollback', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  platform.rolloutOf = () => failed;
  platform.deploy('shop', { IMAGE_TAG: 'broken' });
  await harness.advance(1_500_000);
  expect(platform.changes).toEqual(['shop']);
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', A: '1', IMAGE_TAG: 'broken' });
});

test('a new leader continues a rollout and starts no second one', async () => {
  const platform = servicesNamed('canary', 'web');
  platform.rolloutOf = () => progressing;
  const { harness } = await mirrorTo(platform, { name_template: 'canary,web' });
  harness.cluster.write('shop', { A: '1' });
  await harness.advance(20_000);
  harness.kill();
  await harness.startLeader();
  platform.rolloutOf = () => healthy;
  await harness.settled();
  expect(platform.changes).toEqual(['canary', 'web']);
});

test('a healthy workload restarts at most once in the restart interval, with the newest revision', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform, { restart_interval_ms: '60000' });
  for (const A of ['1', '2', '3', '4']) {
    harness.cluster.write('shop', { A });
    await harness.advance(10_000);
  }
  await harness.settled();
  expect(platform.changes).toEqual(['shop', 'shop']);
  expect(platform.contentOf('shop')).toMatchObject({ A: '4' });
});

test('a variable that the workload already has with another value stops the delivery, unless the mirror may replace it', async () => {
  const careful = servicesNamed('shop');
  const first = await mirrorTo(careful);
  first.harness.cluster.write('shop', { PORT: '8080', A: '1' });
  await first.harness.settled();
  expect(careful.contentOf('shop')).toEqual({ PORT: '80' });
  expect(first.harness.output()).toContain('the service already has PORT with other values');

  const replacing = servicesNamed('shop');
  const second = await mirrorTo(replacing, { existing: 'replace' });
  second.harness.cluster.write('shop', { PORT: '8080', A: '1' });
  await second.harness.settled();
  expect(replacing.contentOf('shop')).toEqual({ PORT: '8080', A: '1' });
});

test('a withdrawal removes the variables of the mirror, and keeps those that the workload had before it', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { PORT: '80', A: '1' });
  await harness.settled();
  harness.cluster.remove('shop');
  await harness.settled();
  expect([...platform.workloads.get('shop')!.variables]).toEqual([['PORT', '80']]);
});

test('two environments can share a workload, and neither changes the variables of the other', async () => {
  const platform = servicesNamed('web');
  const { harness } = await mirrorTo(platform, { name_template: 'web' });
  harness.cluster.write('shared', { DB_URL: 'postgres://db' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  harness.cluster.write('shop', { A: '2', DB_URL: 'other' });
  await harness.settled();
  expect(platform.contentOf('web')).toEqual({ PORT: '80', DB_URL: 'postgres://db', A: '1' });
  harness.cluster.remove('shared');
  await harness.settled();
  expect(platform.contentOf('web')).toEqual({ PORT: '80', A: '1' });
});

test.each([
  ['delete', 'web'],
  ['delete', 'canary,web'],
  ['leave', 'web'],
] as const)(
  'with the withdrawal %s, the workloads %s get no other environment until an operator chooses one',
  async (onLeave, names) => {
    const platform = servicesNamed(...names.split(','));
    const { harness } = await mirrorTo(platform, { name_template: names });
    const { cluster } = harness;
    harness.define({ layout: 'blob', onLeave });
    cluster.write('prod', { DB_URL: 'production' });
    await harness.settled();
    cluster.write('prod-test', { DB_URL: 'test' });
    await harness.settled();
    cluster.remove('prod');
    await harness.advance(120_000);
    harness.kill();
    await harness.startLeader();
    cluster.write('prod-test', { DB_URL: 'test', MODE: 'test' });
    await harness.until(() => cluster.dueOf(1).every(({ kind }) => kind === 'withdraw'));
    cluster.write('production', { DB_URL: 'production' });
    await harness.until(() => cluster.dueOf(1).every(({ kind }) => kind === 'withdraw'));
    expect(Object.values(platform.contentOf('web'))).not.toContain('test');
    expect(harness.output()).toMatch(/the target is bound to prod, .*'env-cli mirror bind \S+ ENVIRONMENT'/);

    cluster.bind(1, 'production');
    await harness.until(() => cluster.dueOf(1).every(({ kind }) => kind === 'withdraw'));
    expect(platform.contentOf('web')).toEqual({ PORT: '80', DB_URL: 'production' });
    await harness.advance(120_000);
    cluster.write('shared', { REGION: 'eu' });
    await harness.until(() => cluster.dueOf(1).every(({ kind }) => kind === 'withdraw'));
    expect(platform.contentOf('web')).toEqual({ PORT: '80', DB_URL: 'production', REGION: 'eu' });
  },
);

test('an environment gets its variables back in a replaced workload, although another one has left it', async () => {
  const platform = servicesNamed('web');
  const { harness } = await mirrorTo(platform, { name_template: 'web' });
  for (const [environment, variables] of Object.entries({ prod: { A: '1' }, shared: { B: '2' } })) {
    harness.cluster.write(environment, variables);
    await harness.settled();
  }
  harness.cluster.remove('shared');
  await harness.settled();
  platform.workloads.delete('web');
  platform.deploy('web', { PORT: '80' });
  harness.cluster.write('prod', { A: '2' });
  await harness.settled();
  expect(platform.contentOf('web')).toEqual({ PORT: '80', A: '2' });
});

test('a workload that does not exist is reported, and a retry after its creation delivers', async () => {
  const platform = new MemoryPlatform();
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(harness.output()).toContain('the service shop does not exist: create it');
  platform.deploy('shop');
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ A: '1' });
});

test('with references to secrets, the mirror writes the other variables and restarts after the secrets are delivered', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform, { secrets_from: 'params' });
  // All variables of the test cluster are secrets.
  harness.cluster.write('shop', { PASSWORD: 'one' });
  await harness.settled();
  expect(harness.output()).toContain(
    'the service shop has no reference to the secret PASSWORD: add it. The mirror params writes the secrets',
  );
  platform.deploy('shop', { PASSWORD: 'arn:of:the:secret' });
  harness.cluster.write('shop', { PASSWORD: 'two' });
  await harness.settled();
  expect(harness.output()).toContain('the mirror params does not exist');
  expect(platform.changes).toEqual([]);

  harness.cluster.deliveries.set('params', 'pending');
  harness.cluster.write('shop', { PASSWORD: 'three' });
  await harness.advance(20_000);
  expect(platform.changes).toEqual([]);
  harness.cluster.deliveries.set('params', 'delivered');
  await harness.settled();
  harness.cluster.write('shop', { PASSWORD: 'four' });
  await harness.settled();
  expect(platform.changes).toEqual(['shop', 'shop']);
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', PASSWORD: 'arn:of:the:secret' });
  expect(harness.output()).not.toMatch(/three|four/);
});

test('a failure that only new secrets can have caused is reported, and nothing is rolled back', async () => {
  const platform = servicesNamed('shop');
  platform.deploy('shop', { PASSWORD: 'arn:of:the:secret' });
  const { harness } = await mirrorTo(platform, { secrets_from: 'params' });
  harness.cluster.deliveries.set('params', 'delivered');
  harness.cluster.write('shop', { PASSWORD: 'one' });
  await harness.settled();
  platform.rolloutOf = () => (platform.changes.length > 1 ? failed : healthy);
  harness.cluster.write('shop', { PASSWORD: 'two' });
  await harness.settled();
  expect(platform.changes).toEqual(['shop', 'shop']);
  expect(harness.output()).toContain('only secrets changed, which the mirror params writes');
});

test('a platform can continue a change in several steps, also after a rollback', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  const published: ReadonlyMap<string, string>[] = [];
  platform.rolloutOf = (_name, variables) => (published.at(-1) === variables ? healthy : progressing);
  platform.advance = async (_name, { variables }) => {
    if (variables.get('A') === 'bad') return failed;
    published.push(variables);
    return healthy;
  };
  harness.cluster.write('shop', { A: 'good' });
  await harness.settled();
  expect(harness.cluster.reports.at(-1)).toMatchObject({ kind: 'delivered' });
  harness.cluster.write('shop', { A: 'bad' });
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', A: 'good' });
  expect(published.map((variables) => variables.get('A'))).toEqual(['good', 'good']);
  expect(harness.output()).toContain('and the mirror restored revision 1');
});

test('with references to secrets, a secret that the mirror wrote earlier stays until a reference replaces it', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { PASSWORD: 'one' });
  await harness.settled();
  harness.kill();
  const later: StoreHarness = new StoreHarness((definition, context) =>
    openOn(platform, targetOf({ secrets_from: 'params' }), () => later.host.nowMs())(definition, context),
  );
  opened.push(later);
  later.define({ layout: 'blob', deleteShareMaxPercent: 100 });
  later.cluster.deliveries.set('params', 'delivered');
  later.cluster.write('shop', { PASSWORD: 'one' });
  await later.startLeader();
  await later.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', PASSWORD: 'one' });
  expect(later.output()).toContain('has no reference to the secret PASSWORD');
  platform.deploy('shop', { PASSWORD: 'arn:of:the:secret' });
  later.cluster.write('shop', { PASSWORD: 'two' });
  await later.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '80', PASSWORD: 'arn:of:the:secret' });
  expect(later.cluster.heldOf(1)).toMatchObject([{ failed: false }]);
});

test('two environments that share a workload cannot have the same variable, even with the same value', async () => {
  const platform = servicesNamed('web');
  const { harness } = await mirrorTo(platform, { name_template: 'web', existing: 'replace' });
  harness.cluster.write('one', { LOG: 'info' });
  await harness.settled();
  harness.cluster.write('two', { LOG: 'info', B: '1' });
  await harness.settled();
  harness.cluster.write('one', { LOG: 'debug' });
  await harness.settled();
  await harness.advance(3_000_000);
  expect(platform.contentOf('web')).toEqual({ PORT: '80', LOG: 'debug' });
  expect(platform.changes).toHaveLength(2);
  expect(harness.output()).toContain('the service already has LOG from the environment one (mirror default/files)');
});

test('two environments that share a workload restart it one after the other', async () => {
  const platform = servicesNamed('web');
  const { harness } = await mirrorTo(platform, { name_template: 'web' });
  platform.rolloutOf = () => progressing;
  harness.cluster.write('one', { A: '1' });
  await harness.advance(6_000);
  harness.cluster.write('two', { B: '1' });
  await harness.advance(20_000);
  expect(platform.contentOf('web')).toEqual({ PORT: '80', A: '1' });
  platform.rolloutOf = () => healthy;
  await harness.settled();
  expect(platform.contentOf('web')).toEqual({ PORT: '80', A: '1', B: '1' });
});

test('the restart interval also holds while a workload restarts', async () => {
  const platform = servicesNamed('shop');
  platform.rolloutOf = () => progressing;
  const { harness } = await mirrorTo(platform, { restart_interval_ms: '60000' });
  for (const A of ['1', '2', '3', '4', '5']) {
    harness.cluster.write('shop', { A });
    await harness.advance(5_000);
  }
  expect(platform.changes).toEqual(['shop']);
});

test('a workload that cannot be changed stops the later ones', async () => {
  const platform = servicesNamed('canary', 'web');
  platform.deploy('canary', { A: 'theirs' });
  const { harness } = await mirrorTo(platform, { name_template: 'canary,web' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(platform.changes).toEqual([]);
  expect(harness.output()).toContain('canary comes first and does not have the new variables');
});

test('a second failure is rolled back too, if the first delivery failed', async () => {
  const platform = servicesNamed('shop');
  platform.rolloutOf = (_name, variables) => (variables.has('BROKEN') ? failed : healthy);
  const { harness } = await mirrorTo(platform);
  for (const BROKEN of ['1', '2']) {
    harness.cluster.write('shop', { PORT: '80', BROKEN });
    await harness.settled();
    expect(platform.contentOf('shop')).toEqual({ PORT: '80' });
  }
});

test('a rollback keeps a variable of another owner that the mirror has replaced, and a withdrawal removes it', async () => {
  const platform = servicesNamed('shop');
  platform.rolloutOf = (_name, variables) => (variables.has('BROKEN') ? failed : healthy);
  const { harness } = await mirrorTo(platform, { existing: 'replace' });
  harness.cluster.write('shop', { PORT: '8080', BROKEN: '1' });
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({ PORT: '8080' });
  harness.cluster.write('shop', { PORT: '9090' });
  await harness.settled();
  harness.cluster.remove('shop');
  await harness.settled();
  expect(platform.contentOf('shop')).toEqual({});
});

test('a failure with the variables of the previous revision is reported, and nothing is rolled back', async () => {
  const platform = servicesNamed('shop');
  const { harness } = await mirrorTo(platform);
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  harness.cluster.write('shop', { A: '2' });
  platform.rolloutOf = (_name, variables) => (variables.get('A') === '2' ? progressing : healthy);
  await harness.advance(6_000);
  platform.rolloutOf = (_name, variables) => (variables.get('A') === '2' ? progressing : failed);
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(platform.changes).toHaveLength(3);
  expect(harness.output()).toContain('a rollback would not help: revision 1 has the same variables');
});
