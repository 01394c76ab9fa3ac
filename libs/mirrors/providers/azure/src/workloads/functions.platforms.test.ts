import { ok } from 'node:assert/strict';

import type { ReadCalls } from '@env-cli/outbox';
import type { StoreHarness } from '@env-cli/provider-common/testing';
import { encodeUtf8 } from '@env-cli/support';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../../test/support/azure/azure-fake.ts';
import { azureError } from '../../../../../../test/support/azure/fake-http.ts';
import { appsHarness, withoutMarkers } from '../testing/azure-apps.ts';
import { settingsOf } from '../testing/azure-stores.ts';
import { functionsDefinition, functionsRules, functionsTargetOf } from './functions-target.ts';
import { ManagementClient } from './management-client.ts';
import { managementHostOf } from './management-host.ts';

const secret = 's3cret-of-a-mirror';
const reference = '@Microsoft.KeyVault(SecretUri=https://payments.vault.azure.net/secrets/db)';

describe('mirrors to App Service apps (our own fake)', () => {
  let fake: AzureFake;
  let apps: ReturnType<typeof appsHarness>;
  let harness: StoreHarness;

  beforeAll(async () => {
    fake = await AzureFake.start();
  });
  afterAll(() => fake.close());
  beforeEach(() => {
    apps = appsHarness(fake);
    harness = apps.harness;
  });
  afterEach(async () => {
    fake.fate = () => null;
    await harness.close();
    ok(!harness.output().includes(secret), 'a value is in an output');
  });

  async function mirror(options: Readonly<Record<string, string>> = {}): Promise<void> {
    harness.define({ ...apps.definitionOf(options), deleteShareMaxPercent: 100 });
    await harness.startLeader();
  }

  /** Two apps, of which the first restarts before the other. */
  const ordered = { name_template: '{environment}-a,{environment}-b' };
  const pause = (paused: boolean) => harness.define({ ...apps.definitionOf(ordered), deleteShareMaxPercent: 100, paused });

  test.each([
    [
      'Linux',
      true,
      ' (App Service on Linux can change the name or the value of BACKSLASH, DOLLAR, LOG.LEVEL: see docs/mirrors/azure-workloads.md, App Service)',
    ],
    ['Windows', false, ' (health not checked: Azure reports the start of an app only on Linux)'],
  ])('the status of an app on %s names the variables that can reach the program changed', async (_system, isLinux, warning) => {
    const app = apps.app('shop', { THEIRS: '$x' });
    app.isLinux = isLinux;
    await mirror();
    const variables = { BACKSLASH: `${secret}\\`, DOLLAR: `$${secret}`, 'LOG.LEVEL': 'info', PLAIN: '1' };
    const revision = harness.cluster.write('shop', variables);
    await harness.settled();
    expect(app.settings()).toMatchObject(variables);
    expect(harness.cluster.reports.at(-1)?.status).toMatchObject({
      state: 'SYNCED',
      reason: `app shop runs revision ${revision}${warning}`,
    });
  });

  test('a write keeps the settings of other owners, references to Key Vault and slot settings, and restarts the app once', async () => {
    const others = { AzureWebJobsStorage: 'x', WEBSITE_RUN_FROM_PACKAGE: '1', DB: reference };
    const app = apps.app('shop-prod', others);
    app.slotConfigNames = ['DB'];
    await mirror();
    const revision = harness.cluster.write('shop/prod', { A: secret, LOG_LEVEL: 'info' });
    await harness.settled();
    expect(withoutMarkers(app.settings())).toEqual({ ...others, A: secret, LOG_LEVEL: 'info' });
    expect([app.restarts(), app.slotConfigNames]).toEqual([1, ['DB']]);
    expect(harness.cluster.reports.at(-1)?.status.reason).toBe(`app shop-prod runs revision ${revision}`);
    harness.cluster.remove('shop/prod');
    await harness.settled();
    expect(app.settings()).toEqual(others);
  });

  test('a mirror to a slot changes only the settings of the slot', async () => {
    const app = apps.app('shop', { PORT: '80' }, ['staging']);
    apps.app('without-a-slot');
    await mirror({ slot: 'staging' });
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect([withoutMarkers(app.settings()), withoutMarkers(app.settings('staging'))]).toEqual([
      { PORT: '80' },
      { PORT: '80', A: '1' },
    ]);
    harness.cluster.undefine(1);
    await harness.settled();
    expect(app.settings('staging')).toEqual({ PORT: '80' });
  });

  test('a setting that another program adds directly before the write survives', async () => {
    const app = apps.app('shop');
    let lists = 0;
    fake.fate = ({ path }) => {
      if (path.endsWith('/list') && ++lists === 3) app.put({ THEIRS: '1' });
      return null;
    };
    await mirror();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(withoutMarkers(app.settings())).toEqual({ THEIRS: '1', A: '1' });
  });

  test('if no instance starts with a revision, the mirror writes the previous revision again', async () => {
    const app = apps.app('shop', { PORT: '80' });
    app.runsWith = ({ A }) => A !== 'bad';
    await mirror();
    harness.cluster.write('shop', { A: 'good' });
    await harness.settled();
    harness.cluster.write('shop', { A: 'bad' });
    await harness.settled();
    expect(withoutMarkers(app.settings())).toEqual({ PORT: '80', A: 'good' });
    expect(harness.output()).toContain('did not become healthy with revision 2, and the mirror restored revision 1');
  });

  test('an app that fails after the change of another program, or long after a delivery, keeps its variables', async () => {
    const app = apps.app('shop');
    await mirror();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    app.runsWith = () => false;
    app.put({ THEIRS: 'broken' });
    await harness.advance(3_000_000);
    app.runsWith = () => true;
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    app.runsWith = () => false;
    await harness.advance(3_000_000);
    harness.kill();
    await harness.startLeader();
    await harness.advance(3_000_000);
    expect(withoutMarkers(app.settings())).toEqual({ A: '2', THEIRS: 'broken' });
    expect(app.restarts()).toBe(3);
  });

  test('a new leader continues a restart, and rolls it back after the timeout', async () => {
    const app = apps.app('shop');
    await mirror({ rollout_timeout_ms: '300000' });
    app.runsWith = ({ A }) => A !== 'bad';
    harness.cluster.write('shop', { A: 'bad' });
    await harness.advance(60_000);
    harness.kill();
    await harness.startLeader();
    await harness.settled();
    expect(withoutMarkers(app.settings())).toEqual({});
    expect(app.restarts()).toBe(2);
  });

  test.each([
    ['the leader changes', () => harness.kill(), () => harness.startLeader()],
    ['the mirror is paused', () => pause(true), () => pause(false)],
  ] as const)(
    'an app that crashes with a revision does not count as healthy if %s until the timeout is over',
    async (_why, interrupt, resume) => {
      const [first, next] = [apps.app('shop-a'), apps.app('shop-b')];
      first.runsWith = ({ A }) => A !== 'bad';
      await mirror(ordered);
      harness.cluster.write('shop', { A: 'good' });
      await harness.settled();
      harness.cluster.write('shop', { A: 'bad' });
      await harness.advance(120_000);
      expect(withoutMarkers(first.settings())).toEqual({ A: 'bad' });
      interrupt();
      await harness.advance(3_000_000);
      await resume();
      await harness.settled();
      expect([first, next].map((app) => withoutMarkers(app.settings()))).toEqual([{ A: 'good' }, { A: 'good' }]);
      expect(next.restarts()).toBe(1);
    },
  );

  test('a stopped app gets the variables, and counts as delivered', async () => {
    const app = apps.app('shop');
    app.stop();
    await mirror();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(withoutMarkers(app.settings())).toEqual({ A: '1' });
    expect(harness.cluster.heldOf(1)).toMatchObject([{ environment: 'shop', failed: false }]);
  });

  test.each([
    ['429 with a wait', { ...azureError(429, 'TooManyRequests', secret), headers: { 'retry-after': '40' } }, 40_000],
    ['409 during another operation', { status: 409, body: { Code: 'Conflict', Message: secret } }, 0],
    ['a fault of Azure', azureError(503, 'ServiceUnavailable', secret), 0],
  ])('the delivery succeeds after %s', async (_why, response, waitMs) => {
    const app = apps.app('shop');
    let refusedAtMs = 0;
    let writtenAtMs = 0;
    fake.fate = ({ method }) => {
      if (method !== 'PUT') return null;
      if (refusedAtMs > 0) writtenAtMs ||= harness.host.nowMs();
      else refusedAtMs = harness.host.nowMs();
      return writtenAtMs === 0 ? response : null;
    };
    await mirror();
    harness.cluster.write('shop', { A: secret });
    await harness.settled();
    expect(withoutMarkers(app.settings())).toEqual({ A: secret });
    expect(writtenAtMs - refusedAtMs).toBeGreaterThanOrEqual(waitMs);
  });

  test.each([
    ['a missing permission', azureError(403, 'AuthorizationFailed', secret), 'see docs/mirrors/azure-workloads.md, Permissions'],
    ['a missing resource group', azureError(404, 'ResourceGroupNotFound', secret), 'the resource group does not exist'],
    ['a lock', azureError(409, 'ScopeLocked', secret), 'a lock at Azure protects it'],
  ])('%s ends the delivery with a solution', async (_why, response, problem) => {
    apps.app('shop');
    fake.fate = () => response;
    await mirror();
    harness.cluster.write('shop', { A: secret });
    await harness.settled();
    expect(harness.output()).toContain(problem);
  });

  test('a response without settings is not an app without variables', async () => {
    const app = apps.app('shop');
    await mirror();
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    fake.fate = ({ path }) => (path.endsWith('/list') ? { status: 200, body: {} } : null);
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(withoutMarkers(app.settings())).toEqual({ A: '1' });
    expect(harness.output()).toContain('Azure returned no settings of shop');
  });

  test('a variable that the app has in another case is refused', async () => {
    const app = apps.app('shop', { port: '80' });
    await mirror();
    harness.cluster.write('shop', { PORT: '81' });
    await harness.settled();
    expect(app.settings()).toEqual({ port: '80' });
    expect(harness.output()).toContain('the app shop already has port, and App Service ignores the case of names');
  });

  test('a list has all pages, and never continues at another host', async () => {
    for (const name of ['one', 'two', 'three', 'four', 'five', 'six', 'seven']) apps.app(name);
    const { identity, resourceGroup } = functionsTargetOf(apps.definitionOf());
    const client = new ManagementClient(identity, resourceGroup, settingsOf(fake));
    const calls: ReadCalls = { read: (call) => call(new AbortController().signal) };
    const names = async () => {
      const found: string[] = [];
      for await (const { name } of client.list<{ name: string }>('Microsoft.Web/sites', '2025-05-01', calls)) found.push(name);
      return found;
    };
    expect(await names()).toHaveLength(7);
    fake.fate = () => ({ status: 200, body: { value: [], nextLink: 'https://example.com/next' } });
    await expect(names()).rejects.toThrow('the response is not from Azure');
    fake.fate = () => ({ status: 200, body: {} });
    await expect(names()).rejects.toThrow('the response is not from Azure');
  });
});

const values = { subscription_id: 'aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee', resource_group: 'Payments' };
const key = (more = {}) => functionsDefinition({ ...values, ...more }).targetKey;

describe('the definition of a mirror to App Service apps', () => {
  test('mirrors overlap if resource group, slot and name template are equal', () => {
    expect(key()).toBe('azure-functions/aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee/payments/production/%7Benvironment%7D');
    expect(new Set([key(), key({ resource_group: 'payments' })]).size).toBe(1);
    expect(new Set([key(), key({ slot: 'staging' }), key({ name_template: 'shop' })]).size).toBe(3);
  });

  test.each([
    [{ subscription_id: '' }, 'the subscription is unknown: set it in the mirror or as cloud.providers.azure.subscription_id'],
    [{ resource_group: 'a/b' }, 'the option resource_group must be the name of a resource group'],
    [{ slot: 'a_b' }, 'the option slot must be the name of a deployment slot'],
  ])('%j is refused with a solution', (more, problem) => {
    expect(() => functionsDefinition({ ...values, ...more })).toThrow(problem);
  });

  test.each([
    ['A-B', 'x', 'App Service accepts only letters, digits, . and _ in names'],
    ['A', 'x'.repeat(32_768), 'the value has 32768 characters'],
    ['A.b_1', 'ž'.repeat(32_767), null],
  ])('the rules for the variable %s', (name, value, problem) => {
    const found = functionsRules.variableProblem(name, encodeUtf8(value));
    expect(found?.slice(0, problem?.length) ?? null).toBe(problem);
  });

  test('two variables that differ only in case are refused', () => {
    const variables = ['Path', 'PATH'].map((name) => ({ name, value: encodeUtf8('x'), secret: false }));
    expect(functionsRules.totalProblem(variables, 0)).toContain('Path and PATH are the same variable');
  });
});

test.each([
  ['', 'management.azure.com'],
  ['https://login.microsoftonline.com', 'management.azure.com'],
  ['https://login.microsoftonline.us/', 'management.usgovcloudapi.net'],
  ['https://login.chinacloudapi.cn', 'management.chinacloudapi.cn'],
  ['https://example.com', 'management.azure.com'],
  ['not a URL', 'management.azure.com'],
])('with the authority "%s", a member sends its token to %s', (AZURE_AUTHORITY_HOST, host) => {
  expect(managementHostOf({ env: { AZURE_AUTHORITY_HOST } })).toBe(host);
});
