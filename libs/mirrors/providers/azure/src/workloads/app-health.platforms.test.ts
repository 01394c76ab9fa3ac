import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';

import type { AppServiceFake } from '../../../../../../test/support/azure/app-service-fake.ts';
import { AzureFake } from '../../../../../../test/support/azure/azure-fake.ts';
import { azureError, type FakeResponse } from '../../../../../../test/support/azure/fake-http.ts';
import { appsHarness } from '../testing/azure-apps.ts';

let fake: AzureFake;
let apps: ReturnType<typeof appsHarness>;
let first: AppServiceFake;
let next: AppServiceFake;

beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());
beforeEach(async () => {
  fake.fate = () => null;
  apps = appsHarness(fake);
  [first, next] = [apps.app('shop-a'), apps.app('shop-b')];
  apps.harness.define(apps.definitionOf({ name_template: '{environment}-a,{environment}-b' }));
  await apps.harness.startLeader();
});
afterEach(() => apps.harness.close());

const reason = () => apps.harness.cluster.reports.at(-1)?.status.reason;

function respondToStatus(response: FakeResponse): void {
  fake.fate = ({ path }) => (path.endsWith('/siteStatus') ? response : null);
}

test.each([
  ['Starting', 400_000],
  ['Unknown', 200_000],
] as const)('the next app waits while an app on Linux is %s', async (state, waitMs) => {
  first.startState = state;
  apps.harness.cluster.write('shop', { A: '1' });
  await apps.harness.advance(waitMs);
  expect([first.restarts(), next.restarts()]).toEqual([1, 0]);
  first.startState = null;
  await apps.harness.settled();
  expect(reason()).toContain('app shop-b runs revision 1');
  expect(reason()).not.toContain('not checked');
});

test.each<[string, () => unknown, string]>([
  ['is stopped', () => first.stop(), 'it is stopped'],
  ['stays unknown', () => (first.startState = 'Unknown'), '0 of 1 instances have started'],
  ['is idle', () => (first.startState = 'Stopped'), '0 of 1 instances have started'],
  ['has no instance', () => respondToStatus({ status: 200, body: { properties: [] } }), 'Azure reports no start'],
  ['has no status', () => respondToStatus(azureError(400, 'BadRequest', '')), 'reading the siteStatus of shop-a'],
  [
    'denies its status',
    () => respondToStatus(azureError(403, 'AuthorizationFailed', '')),
    'the identity lacks Microsoft.Web/sites/siteStatus/read',
  ],
])('an app that %s gets the variables, and the status says that its health was not checked', async (_why, prepare, why) => {
  prepare();
  apps.harness.cluster.write('shop', { A: '1' });
  await apps.harness.settled();
  expect([first.settings()['A'], next.settings()['A']]).toEqual(['1', '1']);
  expect(reason()).toContain(`app shop-a runs revision 1 (health not checked: ${why}`);
});

test('an app on Windows with a stopped instance is rolled back', async () => {
  first.isLinux = false;
  first.instanceState = 'STOPPED';
  apps.harness.cluster.write('shop', { A: '1' });
  await apps.harness.settled();
  expect([first.settings()['A'], first.restarts(), next.restarts()]).toEqual([undefined, 2, 0]);
});
