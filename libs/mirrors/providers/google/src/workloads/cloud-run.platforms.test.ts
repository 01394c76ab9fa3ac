import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { FakeCloudRun } from '../testing/fake-cloud-run.ts';
import { googleDefinition } from '../google-target.ts';
import { RestRefused } from '../testing/fake-rest.ts';
import { mirrorTo } from '../testing/google-workloads.ts';

let fake: FakeCloudRun;
const closing: (() => Promise<void> | void)[] = [];
beforeEach(async () => {
  fake = await FakeCloudRun.start();
  closing.push(() => fake.stop());
});
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

async function mirror(values: Readonly<Record<string, string>> = {}) {
  const harness = await mirrorTo('gcp-cloud-run', fake, values);
  closing.push(() => harness.close());
  return harness;
}

const writesOf = () => fake.requests.filter(({ method }) => method === 'PATCH');

test('a change adds the variables to the template, and keeps references to secrets and all other settings', async () => {
  const secretKeyRef = { secret: 'db-password', version: '3' };
  const template = {
    revision: 'shop-blue',
    serviceAccount: 'shop@test-project.iam.gserviceaccount.com',
    fieldOfLaterVersions: { enabled: true },
    containers: [{ image: 'app', env: [{ name: 'PASSWORD', valueSource: { secretKeyRef } }, { name: 'EMPTY' }] }],
  };
  fake.deploy('shop', {}, { template, scaling: { minInstanceCount: 2 } });
  const harness = await mirror();
  harness.cluster.write('shop', { DB_URL: 'postgres://db' });
  await harness.settled();
  const { revision: _revision, ...rest } = template;
  const env = [
    ...template.containers[0]!.env,
    { name: 'DB_URL', value: 'postgres://db' },
    {
      name: expect.stringMatching(/^ENV_CLI_MIRROR_[0-9A-F]{8}$/),
      value: expect.stringContaining('environment=shop revision=1'),
    },
  ];
  expect(fake.serviceOf('shop').template).toEqual({ ...rest, containers: [{ image: 'app', env }] });
  expect(writesOf()[0]!.query.get('updateMask')).toBe('template');
  expect(harness.cluster.reports.at(-1)?.status.reason).toBe('service shop runs revision 1');
});

test('a variable that another program replaced with a reference to a secret is written again', async () => {
  fake.deploy('shop');
  const harness = await mirror();
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  const { template } = fake.serviceOf('shop');
  const [container] = template!.containers!;
  const env = container!.env!.map((entry) => (entry.name === 'A' ? { name: 'A', valueSource: { secretKeyRef: {} } } : entry));
  fake.deploy('shop', {}, { template: { ...template, containers: [{ ...container, env }] } });
  await harness.advance(1_500_000);
  expect(fake.contentOf('shop')).toEqual({ A: '1' });
});

test('after a failed revision, the service gets the previous variables, and no output contains a value', async () => {
  fake.deploy('shop', { MODE: 'fast' });
  fake.outcomeOf = (_name, variables) => (variables['DB_URL'] === 's3cret-bad' ? 'failed' : 'ready');
  const harness = await mirror();
  harness.cluster.write('shop', { DB_URL: 's3cret-good' });
  await harness.settled();
  harness.cluster.write('shop', { DB_URL: 's3cret-bad' });
  await harness.settled();
  expect(fake.contentOf('shop')).toEqual({ MODE: 'fast', DB_URL: 's3cret-good' });
  expect(harness.output()).toContain('the revision shop-00003 is not ready (REVISION_FAILED, HEALTH_CHECK_CONTAINER_ERROR)');
  expect(harness.output()).toContain('service shop did not become healthy with revision 2, and the mirror restored revision 1');
  expect(harness.output()).not.toContain('s3cret');
});

test('a failed revision of another program stays', async () => {
  fake.deploy('shop');
  const harness = await mirror();
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  fake.outcomeOf = () => 'failed';
  fake.deploy('shop', { IMAGE_TAG: 'broken' });
  await harness.advance(1_500_000);
  expect(writesOf()).toHaveLength(1);
});

test.each([
  // traffic, what the status says
  [[{ type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST', percent: 100 }], ''],
  [
    [{ type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_REVISION', revision: 'shop-00001', percent: 100 }],
    ' (without traffic: gcloud run services update-traffic shop --to-latest changes that)',
  ],
  [
    [
      { type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_REVISION', revision: 'shop-00001', percent: 80 },
      { type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST', percent: 20 },
      { type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST', tag: 'test' },
    ],
    ' (with 20 % of the traffic: gcloud run services update-traffic shop --to-latest changes that)',
  ],
])('the traffic stays as it is, and the status names a revision without all of it: %j', async (traffic, warning) => {
  fake.deploy('shop', {}, { traffic });
  const harness = await mirror();
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(fake.serviceOf('shop')['traffic']).toEqual(traffic);
  expect(harness.cluster.reports.at(-1)?.status.reason).toBe(`service shop runs revision 1${warning}`);
});

test('a change of another program between reading and writing is not lost', async () => {
  fake.deploy('shop', { MODE: 'slow' });
  const harness = await mirror();
  let count = 0;
  fake.before = ({ method }) => {
    if (method === 'PATCH' && count++ === 0) fake.deploy('shop', { MODE: 'fast' });
  };
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(fake.contentOf('shop')).toEqual({ MODE: 'fast', A: '1' });
  expect(writesOf()).toHaveLength(2);
});

test('a revision that starts slowly is not written again', async () => {
  fake.deploy('shop');
  const harness = await mirror();
  fake.outcomeOf = () => null;
  harness.cluster.write('shop', { A: '1' });
  await harness.advance(60_000);
  expect(harness.output()).toContain('service shop starts with revision 1 (the revision shop-00002 starts)');
  fake.outcomeOf = () => 'ready';
  await harness.settled();
  expect(writesOf()).toHaveLength(1);
});

test('in a service with several containers, the named one gets the variables, and otherwise the one with a port', async () => {
  const template = { containers: [{ name: 'proxy' }, { name: 'web', ports: [{ containerPort: 80 }] }, { name: 'worker' }] };
  for (const name of ['first', 'second', 'third']) fake.deploy(name, {}, { template });
  const one = await mirror();
  one.cluster.write('first', { A: '1' });
  await one.settled();
  expect([0, 1, 2].map((index) => fake.envOf('first', index).length)).toEqual([0, 2, 0]);
  const named = await mirror({ container: 'worker' });
  named.cluster.write('second', { A: '1' });
  await named.settled();
  expect([0, 1, 2].map((index) => fake.envOf('second', index).length)).toEqual([0, 0, 2]);
  const missing = await mirror({ container: 'db' });
  missing.cluster.write('third', { A: '1' });
  await missing.settled();
  expect(missing.output()).toContain('the service third has no container db');
});

test.each([
  [{ PORT: '80' }, 'Google Cloud sets this variable itself'],
  [{ K_SERVICE: 'x' }, 'Google Cloud sets this variable itself'],
  [{ A: 'x'.repeat(32_769) }, 'the value has 32769 bytes, and a variable of Cloud Run can have at most 32768'],
  [
    Object.fromEntries(Array.from({ length: 1_000 }, (_, i) => [`N${i}`, ''])),
    'it has 1000 variables, and Cloud Run accepts 999',
  ],
  [{ ['N'.repeat(32_700)]: '' }, 'the names of its variables are too long for Cloud Run'],
])('an environment that Cloud Run does not accept causes no call: %#', async (variables, problem) => {
  fake.deploy('shop');
  const harness = await mirror();
  harness.cluster.write('shop', variables);
  await harness.settled();
  expect(harness.output()).toContain(problem);
  expect(writesOf()).toEqual([]);
});

test('a service whose name Cloud Run does not accept is refused with a solution', async () => {
  const harness = await mirror();
  harness.cluster.write('1st', { A: '1' });
  await harness.settled();
  expect(harness.output()).toContain('1st cannot be the name of a service');
  expect(harness.output()).toContain('use --name-template');
});

test('a quota error delays the next call as Google requests', async () => {
  fake.deploy('shop');
  const harness = await mirror();
  const times: number[] = [];
  fake.before = ({ method }) => {
    if (method !== 'PATCH') return;
    times.push(harness.host.nowMs());
    if (times.length > 1) return;
    const details = [{ reason: 'RATE_LIMIT_EXCEEDED' }, { retryDelay: '40s' }];
    throw new RestRefused(429, 'RESOURCE_EXHAUSTED', 'Quota exceeded', details);
  };
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(40_000);
  expect(harness.output()).toContain('changing the service shop: RESOURCE_EXHAUSTED (RATE_LIMIT_EXCEEDED)');
});

test('an incomplete list of services never counts as complete', async () => {
  fake.deploy('shop');
  fake.unreachable = ['europe-west1'];
  const harness = await mirror();
  await harness.advance(1_500_000);
  expect(fake.requests.some(({ path }) => path.endsWith('/services'))).toBe(true);
  expect(writesOf()).toEqual([]);
});

test.each([
  [{ location: 'europe-west1' }, 'the mirror secrets writes regional secrets, which Cloud Run cannot read'],
  [{ replica_locations: 'europe-west1' }, 'has no reference to the secret PASSWORD: add it'],
])(
  'a service without a reference to a secret of a mirror with %j is refused with a solution that works',
  async (values, problem) => {
    fake.deploy('shop');
    const harness = await mirror({ secrets_from: 'secrets' });
    const secrets = googleDefinition('gcp-secret-manager', 'per-variable', { project: 'test-project', ...values });
    harness.cluster.define(2, { ...secrets, name: 'secrets', prefix: 'other' });
    harness.cluster.write('shop', { PASSWORD: 'x' });
    await harness.settled();
    expect(harness.cluster.reports.at(-1)?.status.reason).toContain(problem);
    expect(writesOf()).toEqual([]);
  },
);
