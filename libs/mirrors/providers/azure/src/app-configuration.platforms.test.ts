import { targetsOverlap } from '@env-cli/mirroring';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { azureError } from '../../../../../test/support/azure/fake-http.ts';
import { appConfigurationAdapter } from './app-configuration-adapter.ts';
import { appConfigurationDefinition } from './app-configuration-target.ts';
import { storeHarness } from './testing/azure-settings.ts';
import { vaultHarness } from './testing/azure-stores.ts';

const scanMs = 1_500_000;
let fake: AzureFake;
let under: ReturnType<typeof storeHarness>;

beforeAll(async () => {
  fake = await AzureFake.start();
});
afterAll(() => fake.close());
beforeEach(() => {
  fake.fate = () => null;
  under = storeHarness(fake);
});
afterEach(() => under.harness.close());

/** Starts a mirror and delivers the variables of `shop`. Variables whose name starts with `SECRET_` are secrets. */
async function delivered(variables: Record<string, string>, options = {}, layout: 'per-variable' | 'blob' = 'per-variable') {
  under.harness.define({ ...under.definitionOf(options, layout), deleteShareMaxPercent: 100 });
  const worker = await under.harness.startLeader();
  under.harness.cluster.write('shop', variables);
  await under.harness.settled();
  return worker;
}

describe('secrets', () => {
  test('a secret is refused by default, and the status names it and the solution', async () => {
    const worker = await delivered({ A: '1', SECRET_B: 'hunter2' });
    expect(under.store.values('shop')).toEqual({ A: '1' });
    expect(worker.status(1, 'shop', null)?.status.variables).toEqual([
      { variable: 'SECRET_B', state: 'BLOCKED_BY_POLICY', reason: expect.stringContaining('--secrets reference') },
    ]);
  });

  test('an environment with a secret is refused as one object', async () => {
    const worker = await delivered({ A: '1', SECRET_B: 'hunter2' }, {}, 'blob');
    expect(under.store.values('shop')).toEqual({});
    expect(worker.status(1, 'shop', null)?.status.variables).toMatchObject([{ variable: 'SECRET_B' }]);
  });

  test('a secret becomes a reference when the vault holds its newest value, and each new value changes the reference', async () => {
    const { harness, store, definitionOf } = under;
    const vault = vaultHarness(fake);
    try {
      const options = { secrets: 'reference', secrets_vault: vault.name, secrets_prefix: 'env' };
      harness.define(definitionOf(options));
      await harness.startLeader();
      harness.cluster.write('shop', { A: '1', SECRET_B: 'hunter2' });
      await harness.until(() => harness.events.length === 2);
      expect(store.values('shop')).toEqual({ A: '1' });
      expect(harness.output()).toContain('shop:SECRET_B waits for the secret env-shop--secret-b');

      vault.harness.define(vault.definitionOf({ prefix: 'env' }));
      await vault.harness.startLeader();
      vault.harness.cluster.write('shop', { SECRET_B: 'hunter2' });
      await vault.harness.settled();
      await harness.settled();
      const uri = `https://${vault.name}.vault.azure.net/secrets/env-shop--secret-b`;
      expect(store.values('shop')).toEqual({ A: '1', SECRET_B: JSON.stringify({ uri }) });
      const first = store.setting('shop', 'SECRET_B');
      expect(first?.content_type).toBe('application/vnd.microsoft.appconfig.keyvaultref+json;charset=utf-8');

      vault.harness.cluster.write('shop', { SECRET_B: 'hunter3' });
      await vault.harness.settled();
      harness.cluster.write('shop', { A: '1', SECRET_B: 'hunter3' });
      await harness.settled();
      expect(store.setting('shop', 'SECRET_B')).toMatchObject({ value: first?.value });
      expect(store.setting('shop', 'SECRET_B')?.etag).not.toBe(first?.etag);
      expect(harness.output()).not.toContain('hunter');
    } finally {
      await vault.harness.close();
    }
  });
});

describe('the sentinel', () => {
  test('is written after all other keys, and only if one of them changed', async () => {
    const { harness, store } = under;
    await delivered({ A: '1', B: '1' }, { sentinel: 'ready' });
    expect(store.writes.at(-1)).toBe('ready');
    expect(store.writes).toHaveLength(3);
    harness.cluster.write('shop', { A: '2', B: '1' });
    await harness.settled();
    expect(store.writes.slice(3)).toEqual(['A', 'ready']);
    harness.cluster.write('shop', { A: '2', B: '1' });
    await harness.settled();
    await harness.advance(scanMs);
    expect(store.writes).toHaveLength(5);
  });

  test('changes again after a deletion, and is deleted with its environment', async () => {
    const { harness, store } = under;
    await delivered({ A: '1', B: '1' }, { sentinel: 'ready' });
    harness.cluster.write('shop', { A: '1' });
    await harness.settled();
    expect(store.writes.slice(3)).toEqual(['ready', 'B', 'ready']);
    harness.cluster.remove('shop');
    await harness.settled();
    expect(store.values('shop')).toEqual({});
  });

  test('is written by the next leader if the last one failed before it', async () => {
    const { harness, store } = under;
    await delivered({ A: '1' }, { sentinel: 'ready' });
    const before = store.setting('shop', 'ready')?.etag;
    fake.fate = ({ path, method }) => {
      if (method !== 'PUT' || path !== '/kv/ready') return null;
      harness.kill();
      return 'reset';
    };
    harness.cluster.write('shop', { A: '2' });
    await harness.until(() => store.values('shop')['A'] === '2');
    await harness.advance(1_000);
    fake.fate = () => null;
    expect(store.setting('shop', 'ready')?.etag).toBe(before);
    await harness.startLeader();
    await harness.settled();
    expect(store.setting('shop', 'ready')?.etag).not.toBe(before);
  });
});

describe('changes of other programs', () => {
  test('a change between the read and the write is not replaced unseen', async () => {
    const { harness, store } = under;
    await delivered({ A: '1' });
    let changed = false;
    fake.fate = ({ method }) => {
      if (method === 'PUT' && !changed) {
        changed = true;
        store.put('shop', 'A', 'theirs');
      }
      return null;
    };
    harness.cluster.write('shop', { A: '2' });
    await harness.settled();
    expect(harness.output()).toContain('another program changed it');
    expect(store.values('shop')).toEqual({ A: '2' });
  });

  test('a locked key is refused, and the status says that it is read-only', async () => {
    const { harness, store } = under;
    const worker = await delivered({ A: 'hunter2', B: '1' });
    store.lock('shop', 'A');
    harness.cluster.write('shop', { A: 'hunter3', B: '2' });
    await harness.settled();
    expect(store.values('shop')).toEqual({ A: 'hunter2', B: '2' });
    expect(worker.status(1, 'shop', null)?.status.variables).toEqual([
      { variable: 'A', state: 'TARGET_ERROR', reason: expect.stringContaining('it is read-only at the target') },
    ]);
    expect(harness.output()).not.toContain('hunter');
  });

  test('the same keys with other labels and without a label stay', async () => {
    const { harness, store } = under;
    store.put('', 'A', 'no label');
    store.put('shop2', 'A', 'another label');
    await delivered({ A: '1' });
    harness.cluster.remove('shop');
    await harness.settled();
    expect([store.values(''), store.values('shop'), store.values('shop2')]).toEqual([
      { A: 'no label' },
      {},
      { A: 'another label' },
    ]);
  });
});

test('the page of a proxy in place of a list is no empty list', async () => {
  const { harness, store } = under;
  const many = Object.fromEntries(Array.from({ length: 120 }, (_, i) => [`K${i}`, '1']));
  await delivered(many);
  const writes = store.writes.length;
  let left = 3;
  fake.fate = ({ path }) => (path === '/kv' && left-- > 0 ? { status: 200, body: '<html>Log in</html>' } : null);
  harness.cluster.write('shop', { ...many, K0: '2' });
  await harness.settled();
  expect(store.writes.length - writes).toBe(1);
  expect(harness.output()).toContain('the response is not from Azure');
});

test.each([
  ['an empty response', ''],
  ['JSON without a list', {}],
])('%s in place of a list does not end a withdrawal', async (_what, body) => {
  const { harness, store } = under;
  await delivered({ A: '1' });
  let left = 3;
  fake.fate = ({ path }) => (path === '/kv' && left-- > 0 ? { status: 200, body } : null);
  harness.cluster.remove('shop');
  await harness.settled();
  expect(store.values('shop')).toEqual({});
  expect(harness.output()).toContain('the response is not from Azure');
});

test('a store that requests fewer calls gets all values later', async () => {
  let left = 5;
  const throttled = { ...azureError(429, 'TooManyRequests', ''), headers: { 'retry-after-ms': '1500' } };
  fake.fate = ({ method }) => (method === 'PUT' && left-- > 0 ? throttled : null);
  await delivered({ A: '1', B: '2' });
  expect(under.store.values('shop')).toEqual({ A: '1', B: '2' });
});

describe('a requested target', () => {
  const azure = {
    vault: 'payments-prod',
    tenantId: '',
    subscriptionId: '',
    credentials: { clientIdEnv: '', clientSecretEnv: '', env: {} },
  };

  test('becomes a definition with full host names and the vault of the member', () => {
    const values = { store: 'Payments-Prod', prefix: '/app', secrets: 'reference', sentinel: 'ready' };
    const definition = appConfigurationAdapter.definitionOf({ layout: 'per-variable', values }, { azure });
    expect(definition.targetKey).toBe('azure-app-configuration/payments-prod.azconfig.io/app');
    expect(Object.fromEntries(definition.options.map(({ key, value }) => [key, value]))).toMatchObject({
      store: 'payments-prod.azconfig.io',
      prefix: 'app/',
      secrets: 'reference',
      secrets_vault: 'payments-prod.vault.azure.net',
      sentinel: 'ready',
    });
  });

  test.each<[string, Record<string, string>, string]>([
    ['no store', {}, 'the store is missing'],
    ['a host outside Azure', { store: 'payments.azconfig.example.com' }, 'the option store must be the name of a store'],
    [
      'a vault with the secrets outside Azure',
      { store: 'payments', secrets: 'reference', secrets_vault: 'payments.vault.example.com' },
      'the option secrets_vault must be the name of a vault',
    ],
    ['a host that is no store', { store: 'example.com' }, 'the option store must be the name of a store'],
  ])('%s is refused with the reason', (_why, values, problem) => {
    const request = () => appConfigurationAdapter.definitionOf({ layout: 'per-variable', values }, { azure });
    expect(request).toThrow(problem);
  });

  test('cannot have references in one object', () => {
    const values = { store: 'payments', secrets: 'reference' };
    expect(() => appConfigurationAdapter.definitionOf({ layout: 'blob', values }, { azure })).toThrow(
      'only in the layout per-variable',
    );
  });

  test.each(['azconfig.io', 'azconfig.azure.us', 'azconfig.azure.cn'])('can be in the domain %s', (domain) => {
    const { targetKey } = appConfigurationDefinition('blob', { store: `payments.${domain}` });
    expect(targetKey).toBe(`azure-app-configuration/payments.${domain}`);
  });

  test('overlaps with another one if a prefix starts with the segments of the other', () => {
    const [app, within, beside] = ['app', 'app/eu', 'apple'].map(
      (prefix) => appConfigurationDefinition('blob', { store: 'payments', prefix }).targetKey,
    );
    expect([targetsOverlap(app!, within!), targetsOverlap(app!, beside!)]).toEqual([true, false]);
  });
});

test.each([
  ['ip-address-rejected', 'the network rules of the store do not allow the address of this member'],
  ['nsp-rejected', 'the network security perimeter of the store'],
])('the refusal %s is reported as a network rule, and not as a missing role', async (type, problem) => {
  const body = { type: `https://azconfig.io/errors/${type}`, status: 403 };
  fake.fate = () => ({ status: 403, headers: { 'content-type': 'application/problem+json; charset=utf-8' }, body });
  const worker = await delivered({ A: '1' });
  expect(worker.status(1, 'shop', null)?.status.reason).toContain(problem);
});
