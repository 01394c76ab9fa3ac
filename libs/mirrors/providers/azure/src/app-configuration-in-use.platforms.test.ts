import type { ReadCalls } from '@env-cli/outbox';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { azureError } from '../../../../../test/support/azure/fake-http.ts';
import { storeHarness } from './testing/azure-settings.ts';
import { surveyOf } from './testing/stores-in-use.ts';

const scanMs = 1_500_000;
let fake: AzureFake;
let under: ReturnType<typeof storeHarness>;

beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());
beforeEach(() => {
  fake.calls.length = 0;
  fake.fate = () => null;
  under = storeHarness(fake);
});
afterEach(() => under.harness.close());

async function start(...options: Parameters<typeof under.definitionOf>): Promise<void> {
  under.harness.define({ ...under.definitionOf(...options), deleteShareMaxPercent: 100 });
  await under.harness.startLeader();
}

async function write(variables: Record<string, string>, environment = 'shop'): Promise<void> {
  under.harness.cluster.write(environment, variables);
  await under.harness.settled();
}

async function leave(): Promise<void> {
  under.harness.cluster.undefine(1);
  await under.harness.settled();
}

test('a scan of eight labels needs one request, and finds drift', async () => {
  await start();
  for (let at = 0; at < 8; at++) await write({ A: '1', B: '2' }, `app${at}`);
  await under.harness.advance(60_000);
  fake.calls.length = 0;
  await under.harness.until(() => fake.calls.length > 0);
  await under.harness.advance(60_000);
  expect(fake.calls).toHaveLength(1);
  under.store.put('app3', 'A', 'edited');
  await under.harness.advance(scanMs);
  expect(under.store.values('app3')).toEqual({ A: '1', B: '2' });
});

test('a new key-value has the tags of the option', async () => {
  await start({ tags: 'team=shop' });
  await write({ A: '1' });
  const calls: ReadCalls = { read: (call) => call(new AbortController().signal) };
  const found = [];
  for await (const { settings } of under.open().objects!({ environment: null, withValues: false }, calls))
    found.push(await settings!());
  expect(found).toEqual([{ tags: { team: 'shop' }, kmsKeyId: '' }]);
});

describe('existing key-values', () => {
  test.each([
    ['Production', 'Production'],
    ['West Europe, 2', 'West Europe, 2'],
    ['', '_'],
  ])('key-values with the label "%s" are the environment %s', async (label, environment) => {
    const { store } = under;
    const options = { name_template: '{variable:colon}' };
    for (const each of [label, 'Test']) store.put(each, 'App:Color', 'red');
    expect(await surveyOf(under.open(options), { environment })).toEqual({ [`${environment}:App:Color`]: 'App__Color=red' });
    await start(options);
    await write({ App__Color: 'red' }, environment);
    await write({ App__Color: 'blue', App__Size: '1' }, environment);
    expect(store.values(label)).toEqual({ 'App:Color': 'blue', 'App:Size': '1' });
    await leave();
    expect([store.values(label), store.values('Test')]).toEqual([{ 'App:Color': 'blue' }, { 'App:Color': 'red' }]);
  });

  test('an adoption and a release each need one call for a key-value, beside the list of its label', async () => {
    under.store.put('shop', 'A', '1');
    await start();
    await write({ A: '1' });
    await leave();
    expect(fake.calls.filter(({ path }) => path === '/kv/A').map(({ method }) => method)).toEqual(['PUT', 'PUT']);
  });

  test('a release keeps a value that another program writes after the list', async () => {
    const { store } = under;
    store.put('shop', 'A', '1');
    await start();
    await write({ A: '1' });
    fake.fate = ({ method }) => {
      if (method !== 'PUT') return null;
      fake.fate = () => null;
      store.put('shop', 'A', '2');
      return null;
    };
    await leave();
    expect([store.setting('shop', 'A')?.value, store.setting('shop', 'A')?.tags]).toEqual(['2', {}]);
  });

  test('a null value counts as empty, and stays null through an adoption and a release', async () => {
    const { store } = under;
    store.put('shop', 'A', null);
    await start();
    await write({ A: '' });
    await under.harness.advance(scanMs);
    expect(store.setting('shop', 'A')).toMatchObject({ value: null, tags: { 'env-cli-origin': 'adopted' } });
    await leave();
    expect([store.setting('shop', 'A')?.value, store.writes.length]).toEqual([null, 3]);
  });

  test('an adopted JSON value gets no content type, because readers would split it', async () => {
    under.store.put('shop', 'shop', '{"A":1}');
    await start({}, 'blob');
    for (const A of ['1', '2']) await write({ A });
    expect(under.store.setting('shop', 'shop')).toMatchObject({ value: '{"A":2}', content_type: null });
  });

  test('a list names each key-value that cannot be adopted', async () => {
    const { store } = under;
    for (const label of ['', '_', '1+2', 'locked']) store.put(label, 'A', '1');
    store.lock('locked', 'A');
    store.put('', '.appconfig.featureflag/Beta', '{}');
    store.put('', 'FULL', 'x'.repeat(8_000), { tags: { note: 'x'.repeat(2_000) } });
    store.put('', 'DEFINED', '1', { tags: { ManagedBy: 'Bicep' } });
    expect(await surveyOf(under.open())).toEqual({
      '_:A': 'A=1',
      '"_":A': expect.stringContaining('has the label _'),
      '1+2:A': { problem: expect.stringContaining('cannot use a label') },
      'locked:A': { problem: 'is locked' },
      '_:.appconfig.featureflag/Beta': 'is a feature flag',
      '_:FULL': { problem: expect.stringContaining('no space') },
      '_:DEFINED': { manager: { name: 'Bicep', writesValue: false } },
    });
  });

  test.each([
    ['has the creation', 1, false, ['OLD', 'RECENT']],
    ['has expired', 8, false, ['NEW', 'OLD', 'RECENT']],
    ['is denied', 1, true, ['NEW', 'OLD', 'RECENT']],
  ])(
    'with stamps of 0.5.0, the end of a mirror keeps what may be older, if the history %s',
    async (_why, days, isDenied, kept) => {
      const { store } = under;
      store.put('shop', 'OLD', '1');
      store.age(100 * 86_400_000);
      store.put('shop', 'RECENT', '1');
      await start({ sentinel: 'ready' });
      await write({ OLD: '1', RECENT: '1', NEW: '1' });
      store.age(days * 86_400_000);
      for (const [key, value] of Object.entries(store.values('shop'))) {
        const { 'env-cli-origin': _origin, ...tags } = store.setting('shop', key)!.tags;
        store.put('shop', key, value, { tags });
      }
      fake.fate = ({ path }) => (isDenied && path === '/revisions' ? azureError(403, 'Forbidden', '') : null);
      await leave();
      expect(Object.keys(store.values('shop')).toSorted()).toEqual(kept);
    },
  );
});

test('a list follows page tokens that contain a +', async () => {
  for (let i = 0; i < 250; i++) under.store.put('shop', `K${i}`, '1');
  expect(Object.keys(await surveyOf(under.open()))).toHaveLength(250);
});

test('a store without the newest version of the API costs one more call', async () => {
  under.store.hasDescriptions = false;
  await start();
  for (const A of ['1', '2']) await write({ A });
  expect(under.store.values('shop')).toEqual({ A: '2' });
  expect(fake.calls.filter(({ status }) => status === 400)).toHaveLength(1);
});
