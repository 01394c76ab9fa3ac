import { hash } from '@env-cli/provider-common/testing';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { FakeCloudFunctions } from '../testing/fake-cloud-functions.ts';
import { RestRefused } from '../testing/fake-rest.ts';
import { definitionOf, mirrorTo, workloadSettingsOf } from '../testing/google-workloads.ts';
import { openWorkloads } from './workload-adapter.ts';

let fake: FakeCloudFunctions;
const closing: (() => Promise<void> | void)[] = [];
beforeEach(async () => {
  fake = await FakeCloudFunctions.start();
  closing.push(() => fake.stop());
});
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

async function mirror(values: Readonly<Record<string, string>> = {}) {
  const harness = await mirrorTo('gcp-functions', fake, values);
  closing.push(() => harness.close());
  return harness;
}

const writesOf = () => fake.requests.filter(({ method }) => method === 'PATCH');

test('an update names only the variables, and is complete when its operation has ended', async () => {
  fake.deploy('shop', { LOG_EXECUTION_ID: 'true' });
  const harness = await mirror();
  fake.outcomeOf = () => null;
  harness.cluster.write('shop', { DB_URL: 'postgres://db' });
  await harness.advance(120_000);
  expect(harness.output()).toContain('function shop starts with revision 1 (Google builds and deploys it)');
  expect(harness.cluster.reports).toEqual([]);
  fake.outcomeOf = () => 'active';
  await harness.settled();
  expect(writesOf().map(({ query }) => query.get('updateMask'))).toEqual(['serviceConfig.environmentVariables']);
  expect(fake.contentOf('shop')).toEqual({ LOG_EXECUTION_ID: 'true', DB_URL: 'postgres://db' });
  expect(harness.cluster.reports.at(-1)?.status.reason).toBe('function shop runs revision 1');
});

test.each([false, true])(
  'after a failed update, the function gets the previous variables, and the update is not repeated (restored by Google: %s)',
  async (isRestored) => {
    fake.isRestoredAfterFailure = isRestored;
    fake.deploy('shop', { MODE: 'fast' });
    fake.outcomeOf = (variables) => (variables['DB_URL'] === 's3cret-bad' ? 'failed' : 'active');
    const harness = await mirror();
    harness.cluster.write('shop', { DB_URL: 's3cret-good' });
    await harness.settled();
    harness.cluster.write('shop', { DB_URL: 's3cret-bad' });
    await harness.settled();
    await harness.advance(1_500_000);
    expect(fake.contentOf('shop')).toEqual({ MODE: 'fast', DB_URL: 's3cret-good' });
    expect(writesOf()).toHaveLength(3);
    expect(harness.output()).toContain(
      'function shop did not become healthy with revision 2, and the mirror restored revision 1',
    );
    expect(harness.output()).not.toContain('s3cret');
  },
);

test('a new leader waits for the update of the previous one, and starts no second one', async () => {
  fake.deploy('shop');
  const harness = await mirror();
  fake.outcomeOf = () => null;
  harness.cluster.write('shop', { A: '1' });
  await harness.advance(20_000);
  harness.kill();
  await harness.startLeader();
  await harness.advance(60_000);
  fake.outcomeOf = () => 'active';
  await harness.settled();
  expect(writesOf()).toHaveLength(1);
});

test('a failed deployment of another program stays', async () => {
  fake.deploy('shop');
  const harness = await mirror();
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  fake.deploy('shop', { CODE: 'broken' }, { state: 'FAILED' });
  await harness.advance(1_500_000);
  expect(writesOf()).toHaveLength(1);
  expect(fake.contentOf('shop')).toEqual({ A: '1', CODE: 'broken' });
});

test('references to secrets stay, unless the mirror may replace them', async () => {
  const secretEnvironmentVariables = [
    { key: 'PASSWORD', secret: 'db-password', version: '3' },
    { key: 'TOKEN', secret: 'token', version: '1' },
  ];
  const serviceConfig = { secretEnvironmentVariables, allTrafficOnLatestRevision: true };
  fake.deploy('shop', {}, { serviceConfig });
  const careful = await mirror();
  careful.cluster.write('shop', { A: '1' });
  await careful.settled();
  expect(fake.functionOf('shop').serviceConfig!.secretEnvironmentVariables).toEqual(secretEnvironmentVariables);
  careful.cluster.write('shop', { PASSWORD: 'x' });
  await careful.settled();
  expect(careful.output()).toContain('the function already has PASSWORD with other values');

  fake.deploy('other', {}, { serviceConfig });
  const replacing = await mirror({ existing: 'replace', name_template: 'other' });
  replacing.cluster.write('shop', { PASSWORD: 'x' });
  await replacing.settled();
  expect(fake.functionOf('other').serviceConfig!.secretEnvironmentVariables).toEqual([secretEnvironmentVariables[1]]);
  expect(fake.contentOf('other')).toEqual({ PASSWORD: 'x' });
});

test.each([
  [{ FUNCTION_TARGET: 'x' }, 'Google Cloud sets this variable itself'],
  [{ X_GOOGLE_A: 'x' }, 'Google Cloud sets this variable itself'],
  [{ A: 'x'.repeat(20_000), B: 'x'.repeat(12_500) }, 'and a function can have at most 32768'],
])('an environment that Cloud Functions does not accept causes no call: %#', async (variables, problem) => {
  fake.deploy('shop');
  const harness = await mirror();
  harness.cluster.write('shop', variables);
  await harness.settled();
  expect(harness.output()).toContain(problem);
  expect(writesOf()).toEqual([]);
});

test('a function of the first generation is refused', async () => {
  fake.deploy('shop', {}, { environment: 'GEN_1' });
  const harness = await mirror();
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(harness.output()).toContain('shop is a function of the first generation');
});

async function listedKeys(template: string, environment: string | null): Promise<string[]> {
  const context = { owner: { clusterId: 'c0ffee', mirror: 'default/files' }, hash };
  const provider = openWorkloads(
    definitionOf('gcp-functions', { name_template: template }),
    context,
    workloadSettingsOf('gcp-functions', fake),
  );
  const keys: string[] = [];
  for await (const { key } of provider.objects!(
    { environment, withValues: true },
    { read: (call) => call(new AbortController().signal) },
  ))
    keys.push(key);
  return keys;
}

test.each([
  ['sendEmail', 'sendEmail'],
  ['send_email', 'send_email'],
  ['api', 'api'],
  ['{environment}_sendEmail', 'shop-eu-west_sendEmail'],
  // The spelling of versions up to 0.5.0.
  ['sendEmail', 'sendemail'],
  ['App_{environment}.v2', 'app-shop-eu-west-v2'],
])('a mirror with the template %s writes, lists and withdraws the function %s', async (template, name) => {
  fake.deploy(name);
  const harness = await mirror({ name_template: template });
  harness.cluster.write('shop/eu_west', { A: '1' });
  await harness.settled();
  expect(fake.contentOf(name)).toEqual({ A: '1' });
  expect(await listedKeys(template, 'shop/eu_west')).toHaveLength(1);
  harness.cluster.remove('shop/eu_west');
  await harness.settled();
  expect(fake.contentOf(name)).toEqual({});
});

test.each([
  ['sendEmail', 'sendemail'],
  ['sendemail', 'sendEmail'],
])('the function %s of the first generation does not hide its successor %s', async (first, second) => {
  fake.deploy(first, {}, { environment: 'GEN_1' });
  fake.deploy(second);
  const harness = await mirror({ name_template: 'sendEmail' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect([fake.contentOf(first), fake.contentOf(second)]).toEqual([{}, { A: '1' }]);
});

test('functions without a service or of the first generation do not fail a list', async () => {
  fake.deploy('never-built', {}, { state: 'FAILED', serviceConfig: undefined });
  fake.deploy('old', { A: '1' }, { environment: 'GEN_1' });
  fake.deploy('shop', { A: '1' });
  expect(await listedKeys('{environment}', null)).toEqual(['shop']);
});

test('a denied update names the account that builds the function', async () => {
  fake.deploy('shop', {}, { buildConfig: { serviceAccount: 'projects/test-project/serviceAccounts/builder@example.com' } });
  fake.before = ({ method }) => {
    if (method === 'PATCH') throw new RestRefused(403, 'PERMISSION_DENIED', 'no');
  };
  const harness = await mirror();
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  expect(harness.output()).toMatch(/roles\/iam.serviceAccountUser on .* build it \(builder@example.com\)/);
});
