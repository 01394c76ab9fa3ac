import { probeTarget } from '@env-cli/outbox/testing';
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { azureError } from '../../../../../test/support/azure/fake-http.ts';
import { permissionOf } from './permissions.ts';
import { appsUnderTest } from './testing/azure-apps.ts';
import { containersUnderTest } from './testing/azure-containers.ts';
import { storeUnderTest } from './testing/azure-settings.ts';
import { vaultUnderTest } from './testing/azure-stores.ts';

let fake: AzureFake;
beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());
beforeEach(() => {
  fake.fate = () => null;
  fake.calls.length = 0;
});

function deny(calls: RegExp, code = 'ForbiddenByRbac'): void {
  fake.fate = ({ method, path }) => (calls.test(`${method} ${path}`) ? azureError(403, 'Forbidden', '', code) : null);
}

test.each([
  ['readMetadata/action', /^GET \/secrets\/?$/, ['exists']],
  ['getSecret/action', /^GET \/secrets\/[^/]+\/?$/, []],
  ['setSecret/action', /^PUT/, []],
  ['update/action', /^PATCH/, ['exists']],
  ['delete', /^DELETE/, ['exists']],
  ['recover/action', /recover$/, ['soft-deleted']],
])('a test of a vault names the missing action %s, and passes once it is allowed', async (action, calls, states) => {
  const target = vaultUnderTest('per-variable', fake, null);
  deny(calls);
  const { missing, remaining } = await probeTarget(target);
  expect(missing).toEqual([`Microsoft.KeyVault/vaults/secrets/${action}`]);
  expect(remaining.map(({ state }) => state)).toEqual(states);
  fake.fate = () => null;
  expect((await probeTarget(target)).results).toBe(`ok ok ok ok ok ok${states[0] === 'exists' ? ' ok' : ''}`);
});

test('a firewall does not count as a missing permission', async () => {
  deny(/secrets/, 'ForbiddenByFirewall');
  expect(await probeTarget(vaultUnderTest('blob', fake, null))).toMatchObject({ missing: [], remaining: [] });
});

test('a test of a mirror with one fixed name only reads', async () => {
  const target = vaultUnderTest('blob', fake, null);
  const { results } = await probeTarget({ ...target, definition: target.definitionWith({ name_template: 'all' }, 'blob') });
  expect(results).toBe('ok not-checked ok not-checked not-checked');
  expect(fake.calls.filter(({ method }) => method === 'PUT')).toEqual([]);
});

test('a probe has a unique name if the template has no environment', async () => {
  const target = vaultUnderTest('per-variable', fake, null);
  const definition = target.definitionWith({ name_template: '{variable}' }, 'per-variable');
  expect(await probeTarget({ ...target, definition })).toMatchObject({
    results: 'ok ok ok ok ok ok',
    key: expect.stringMatching(/env-cli-probe-\w{8}$/),
  });
});

test('a test writes no sentinel', async () => {
  const target = storeUnderTest('per-variable', fake, null);
  const { results } = await probeTarget({ ...target, definition: target.definitionWith({ sentinel: 'ready' }, 'per-variable') });
  expect(results).toBe('ok ok ok ok ok');
  expect(fake.calls.filter(({ method, path }) => method === 'PUT' && !path.endsWith('PROBE'))).toEqual([]);
});

test.each([
  ['read', /^GET \/kv/],
  ['write', /^PUT/],
  ['delete', /^DELETE/],
])('a test of App Configuration names the missing action %s', async (action, calls) => {
  deny(calls);
  const { missing } = await probeTarget(storeUnderTest('blob', fake, null));
  expect(missing).toEqual([`Microsoft.AppConfiguration/configurationStores/keyValues/${action}`]);
});

test('a test of apps passes although an unrelated app has a read-only lock', async () => {
  const target = appsUnderTest(fake);
  const group = target.definition.options.find(({ key }) => key === 'resource_group')!.value;
  fake.management.app(group, 'other').hasReadOnlyLock = true;
  const { results } = await probeTarget(target);
  expect(results).toBe('ok not-checked ok not-checked not-checked');
});

test('a test of workloads names the missing actions of the Resource Manager', async () => {
  deny(/subscriptions/, 'AuthorizationFailed');
  expect((await probeTarget(appsUnderTest(fake))).missing).toContain('Microsoft.Web/sites/read');
  expect((await probeTarget(containersUnderTest(fake, 'on'))).missing).toEqual([
    'Microsoft.ContainerInstance/containerGroups/read',
  ]);
  const settings = '/subscriptions/s/resourceGroups/g/providers/Microsoft.Web/sites/a/slots/b/config/appsettings/list';
  expect(permissionOf('POST', settings)).toBe('Microsoft.Web/sites/slots/config/list/action');
});
