import { afterEach, expect, test } from '@jest/globals';

import { StoreHarness } from '../testing/store-harness.ts';
import { MemoryPlatform } from './testing/memory-platform.ts';
import { openOn, targetOf } from './testing/workload-under-test.ts';
import { markerText } from './workload-marker.ts';

const scanMs = 1_500_000;
const outranked = 'BLOCKED_BY_POLICY shop-api-prod: the protected environment shop/api/prod has the same place';

let harness: StoreHarness;
afterEach(() => harness.close());

/** Mirror 1 has the default template. `content` is that of the service shop-api-prod. */
async function start() {
  const platform = new MemoryPlatform();
  for (const name of ['shop-api-prod', 'shop-api-test']) platform.deploy(name);
  harness = new StoreHarness((definition, context) => {
    const target = targetOf(Object.fromEntries(definition.options.map(({ key, value }) => [key, value])));
    return openOn(platform, target, () => harness.host.nowMs())(definition, context);
  });
  const { cluster } = harness;
  const define = (id: number, template: string, more: Parameters<typeof cluster.define>[1] = {}) =>
    cluster.define(id, {
      name: `m${id}`,
      deleteShareMaxPercent: 100,
      options: [{ key: 'name_template', value: template }],
      ...more,
    });
  define(1, '{environment}', { prefix: 'shop' });
  const worker = await harness.startLeader();
  const settled = () => harness.until(() => [1, 2].every((id) => cluster.dueOf(id).length === 0));
  return {
    platform,
    cluster,
    define,
    settled,
    content: () => platform.contentOf('shop-api-prod'),
    write: (name: string, variables: Record<string, string>) => (cluster.write(name, variables), settled()),
    status: (name: string, id = 1): string => {
      const status = worker.status(id, name, null)?.status;
      return status === undefined ? 'SYNCED' : `${status.state} ${status.reason}`;
    },
  };
}

test.each(['shop/api/prod', 'shop/api/', 'shop/'])(
  'a similar name adds nothing to a workload with the protection of %s, also before its first delivery',
  async (scope) => {
    const { cluster, write, content, status, platform, settled } = await start();
    cluster.protect(scope);
    cluster.write('shop-api-prod', { HTTPS_PROXY: 'other' });
    await write('shop/api/prod', { DB: '1' });
    await write('shop-api-test', { DB: '2' });
    expect([content(), platform.contentOf('shop-api-test')]).toEqual([{ DB: '1' }, { DB: '2' }]);
    expect([status('shop/api/prod'), status('shop-api-prod')]).toEqual(['SYNCED', expect.stringContaining(outranked)]);
    cluster.remove('shop-api-prod');
    await settled();
    expect(cluster.heldOf(1).map(({ environment }) => environment)).toEqual(['shop-api-test', 'shop/api/prod']);
  },
);

test('a protected name keeps its workload free before its environment exists', async () => {
  const { cluster, write, content, status } = await start();
  cluster.protect('shop/api/prod');
  await write('shop/api-prod', { HTTPS_PROXY: 'other' });
  expect([content(), status('shop/api-prod')]).toEqual([{}, expect.stringContaining(outranked)]);
});

test.each([
  ['self-approval', 0, {}],
  ['fewer approvals', 1, {}],
  ['as many approvals', 2, { MORE: '1' }],
])('an environment with %s shares a workload only if it needs no fewer', async (_, approvals, added) => {
  const { cluster, write, content } = await start();
  cluster.protect('shop/api/prod', 2);
  cluster.protect('shop/api-prod', approvals);
  await write('shop/api/prod', { DB: '1' });
  await write('shop/api-prod', { MORE: '1' });
  expect(content()).toEqual({ DB: '1', ...added });
});

test('a shared workload keeps its variables after a protection, a scan warns, and an equal protection ends the hold', async () => {
  const { cluster, write, content, status, platform, settled } = await start();
  await write('shop/api/prod', { DB: '1' });
  await write('shop/api-prod', { POOL: '1' });
  cluster.protect('shop/api/prod');
  const restarts = platform.changes.length;
  await harness.advance(scanMs);
  expect(status('shop/api-prod')).toContain(outranked);
  await write('shop/api-prod', { POOL: '2' });
  cluster.remove('shop/api-prod');
  await settled();
  expect([content(), platform.changes.length]).toEqual([{ DB: '1', POOL: '1' }, restarts]);
  expect(status('shop/api-prod')).toContain('To remove its variables');
  cluster.protect('shop/api-prod');
  cluster.retry(1, 'shop/api-prod');
  await settled();
  expect(content()).toEqual({ DB: '1' });
});

test('a protected environment takes its variables from a similar name, which can neither import nor withdraw them later', async () => {
  const { cluster, define, write, content, settled } = await start();
  define(1, '{environment}', { prefix: 'shop', onDrift: 'import' });
  await write('shop/api-prod', { DB: 'similar', SAME: '1', OWN: '1' });
  cluster.protect('shop/api/prod');
  await write('shop/api/prod', { DB: 'approved', SAME: '1' });
  await harness.advance(scanMs);
  expect(content()).toEqual({ DB: 'approved', SAME: '1', OWN: '1' });
  expect(cluster.selected(1).get('shop/api-prod')).toEqual({ DB: 'similar', SAME: '1', OWN: '1' });
  cluster.protect('shop/api-prod');
  cluster.remove('shop/api-prod');
  await settled();
  expect(content()).toEqual({ DB: 'approved', SAME: '1' });
  cluster.remove('shop/api/prod');
  await settled();
  expect(content()).toEqual({});
});

test('a scan replaces no variable of a running program for a newly protected environment, and a retry does', async () => {
  const { cluster, write, content, status, settled } = await start();
  await write('shop/api-prod', { DB: 'in use' });
  await write('shop/api/prod', { DB: 'approved', MORE: '1' });
  cluster.protect('shop/api/prod');
  await harness.advance(scanMs);
  expect(content()).toEqual({ DB: 'in use' });
  expect(status('shop/api/prod')).toContain('env-cli mirror retry m1 shop/api/prod');
  cluster.retry(1, 'shop/api/prod');
  await settled();
  expect(content()).toEqual({ DB: 'approved', MORE: '1' });
});

test('a rollback of the protected environment leaves the variables that the program had before', async () => {
  const { cluster, write, content, platform } = await start();
  await write('shop/api-prod', { SAME: '1' });
  cluster.protect('shop/api/prod');
  platform.rolloutOf = (_, variables) => ({ state: variables.has('BAD') ? 'failed' : 'healthy', progress: '' });
  await write('shop/api/prod', { SAME: '1', BAD: '1' });
  expect(content()).toEqual({ SAME: '1' });
});

test('an environment takes no variable from an equally protected one that another mirror has adopted', async () => {
  const { cluster, define, write, content, status } = await start();
  define(2, '{environment}', {
    prefix: 'team/',
    adoption: { managed: false, encrypt: false, omittedPrefix: 'team/', spellings: [] },
  });
  cluster.protect('team/');
  cluster.protect('shop/');
  await write('team/shop-api-prod', { DB: 'team' });
  await write('shop/api/prod', { DB: 'shop' });
  expect([content(), status('shop/api/prod')]).toEqual([{ DB: 'team' }, expect.stringContaining('already has DB')]);
});

test.each([
  ['another template', 'shop-{environment}-prod', 'api'],
  ['a template without the environment', 'shop-api-prod', 'any'],
  ['a list of templates', 'shop-api-test,shop-api-prod', 'any'],
])('a second mirror with %s adds nothing to a protected workload', async (_, template, name) => {
  const { cluster, define, write, content, status } = await start();
  cluster.protect('shop/');
  // The workload has no marker yet, so only the state shows its protected environment.
  define(1, '{environment}', { prefix: 'shop', paused: true });
  cluster.write('shop/api/prod', { DB: '1' });
  define(2, template, { prefix: 'a' });
  cluster.write(name, { HTTPS_PROXY: 'other' });
  await harness.until(() => cluster.dueOf(2).length === 0);
  expect([content(), status(name, 2)]).toEqual([{}, expect.stringContaining('the protected environment shop/api/prod')]);
  define(1, '{environment}', { prefix: 'shop' });
  await write('shop/api/prod', { DB: '2' });
  expect(content()).toEqual({ DB: '2' });
});

test('a workload that another region supplies takes no similar name, and keeps the variables of that region', async () => {
  const { cluster, write, content, status, platform } = await start();
  const stamp = { clusterId: 'eu', epoch: 1, mirror: 'default/eu', environment: 'shop/api/prod', revision: 1, valueHash: '0' };
  const rest = { kept: [], overwritten: [], attributes: '', replaced: '', writtenMs: 0, before: null, failed: null };
  platform.deploy('shop-api-prod', { DB: 'eu', ENV_CLI_MIRROR_00000000: markerText({ stamp, names: ['DB'], ...rest }) });
  cluster.protect('shop/api/');
  await write('shop/api-prod', { HTTPS_PROXY: 'other' });
  expect(status('shop/api-prod')).toContain(outranked);
  cluster.protect('shop/api-prod', 2);
  await write('shop/api-prod', { DB: 'us' });
  expect([content(), status('shop/api-prod')]).toEqual([{ DB: 'eu' }, expect.stringContaining('already has DB')]);
});

test('the deletion of a mirror withdraws a held environment together with the protected one', async () => {
  const { cluster, write, content, settled } = await start();
  await write('shop/api-prod', { POOL: '1' });
  await write('shop/api/prod', { DB: '1' });
  cluster.protect('shop/api/prod');
  cluster.undefine(1);
  await settled();
  expect(content()).toEqual({});
});

test('a new mirror with the name of an abandoned one does not withdraw the protected environments that it lacks', async () => {
  const { cluster, define, write, content, platform } = await start();
  cluster.protect('shop/api/prod');
  await write('shop/api/prod', { DB: '1' });
  await write('shop/api/test', { DB: '2' });
  cluster.abandon(1);
  define(2, '{environment}', { name: 'm1', prefix: 'other' });
  await harness.advance(scanMs);
  expect([content(), platform.contentOf('shop-api-test')]).toEqual([{ DB: '1' }, {}]);
});
