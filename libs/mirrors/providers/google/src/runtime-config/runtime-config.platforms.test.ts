import type { ReadCalls } from '@env-cli/outbox';
import { StoreHarness } from '@env-cli/provider-common/testing';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { obstaclesIn } from '../../../../../../test/support/adoption-rules.ts';
import { endpointVariable } from '../endpoint.ts';
import { FakeRuntimeConfig } from '../testing/fake-runtime-config.ts';
import { runtimeConfigUnderTest } from '../testing/runtime-config-under-test.ts';
import { openRuntimeConfig } from './runtime-config-adapter.ts';
import { runtimeConfigDefinition } from './runtime-config-target.ts';

let fake: FakeRuntimeConfig;
let harness: StoreHarness;
beforeEach(async () => {
  fake = await FakeRuntimeConfig.start();
  const { definition, open } = runtimeConfigUnderTest(fake);
  harness = new StoreHarness(open);
  harness.define({ ...definition, deleteShareMaxPercent: 100 });
  await harness.startLeader();
});
afterEach(async () => {
  await harness.close();
  fake.stop();
});

test('an environment is a config, and each variable of it a variable of the config', async () => {
  harness.cluster.write('shop/prod', { DB_URL: 'postgres://db', EMPTY: '' });
  await harness.settled();
  const config = fake.configs.get('env-cli-shop-prod')!;
  expect(Object.fromEntries(config.variables)).toEqual({ DB_URL: 'postgres://db', EMPTY: '' });
  expect(config.description).toContain('env-cli mirror {');
});

test('a write that was interrupted between two variables is completed, also with the drift policy report', async () => {
  harness.define({ ...runtimeConfigUnderTest(fake).definition, onDrift: 'report' });
  harness.cluster.write('shop', { A: '1', B: '1', C: '1' });
  await harness.settled();
  const first = harness.writes;
  harness.fault = (number, send) => {
    if (number === first + 3) harness.kill();
    return send();
  };
  harness.cluster.write('shop', { A: '2', B: '2', C: '2' });
  await harness.until(() => harness.writes >= first + 3);
  await harness.startLeader();
  await harness.settled();
  expect(Object.fromEntries(fake.configs.get('env-cli-shop')!.variables)).toEqual({ A: '2', B: '2', C: '2' });
});

test('the description of another program stays when the mirror takes over its config', async () => {
  fake.put('env-cli-shop', { A: '1' });
  harness.cluster.write('shop', { A: '1' });
  await harness.settled();
  harness.cluster.write('shop', { A: '2' });
  await harness.settled();
  expect(fake.configs.get('env-cli-shop')!.description).toMatch(/^made by hand\. env-cli mirror \{[^{]*\}$/);
});

test.each([
  [{ A: 'x'.repeat(4_096) }, 'the value has 4096 bytes, and Runtime Config accepts at most 4095'],
  [{ 'A B': '1' }, 'its name must have at most 255 letters'],
])('a variable that Runtime Config does not accept causes no write: %#', async (variables, problem) => {
  harness.cluster.write('shop', variables);
  await harness.settled();
  expect(harness.output()).toContain(problem);
  expect(harness.writes).toBe(0);
});

test('a secret variable is refused with a solution, and objects of the store are no secrets', async () => {
  const calls: ReadCalls = { read: (call) => call(new AbortController().signal) };
  const context = { owner: { clusterId: 'c', mirror: 'm' }, hash: () => '' };
  const settings = { credentialsFile: '', env: { [endpointVariable('runtimeconfig')]: `http://127.0.0.1:${fake.port}` } };
  const provider = openRuntimeConfig(runtimeConfigUnderTest(fake).definition, context, settings);
  const variables = [
    { name: 'PORT', value: Buffer.from('80'), secret: false },
    { name: 'TOKEN', value: Buffer.from('x'), secret: true },
  ];
  expect(provider.render('shop', variables)).toMatchObject([
    {
      content: {
        kind: 'refused',
        refusals: [{ variable: 'TOKEN', reason: expect.stringContaining('use a mirror to Secret Manager for this environment') }],
      },
    },
  ]);
  fake.put('env-cli-shop', { A: '1' });
  for await (const { secret } of provider.objects!({ environment: null, withValues: false }, calls)) expect(secret).toBe(false);
  await provider.close();
});

test('the key of a target has the project and the segments of the prefix', () => {
  expect(runtimeConfigDefinition({ project: 'my-project', prefix: 'env-cli' }).targetKey).toBe(
    'gcp-runtime-config/my-project/env/cli',
  );
  expect(() => runtimeConfigDefinition({})).toThrow('the project is unknown');
});

test('a config with binary data is named in a list, and given keys are read without listing', async () => {
  const target = runtimeConfigUnderTest(fake);
  await target.inUse!.seed('shop', { A: '1' });
  await target.inUse!.addOddObjects!('shop');
  expect(await obstaclesIn(target, { environment: 'shop', keys: ['env-cli-shop'] })).toEqual({ 'env-cli-shop': null });
  expect(fake.requests.filter(({ path }) => path.endsWith('/configs'))).toEqual([]);
  expect(await obstaclesIn(target)).toEqual({ 'env-cli-shop': null, 'env-cli-shop-Odd': expect.stringContaining('binary data') });
});
