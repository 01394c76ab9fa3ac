import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { TestProxy } from '@env-cli/http/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { AzureFake } from '../../../../../test/support/azure/azure-fake.ts';
import { configurationClientOf } from './app-configuration-client.ts';
import { credentialOf } from './credentials.ts';
import { targetErrorOf } from './failure.ts';
import { JsonClient } from './json-client.ts';
import { secretClientOf } from './key-vault-client.ts';
import { keyVaultDefinition, keyVaultTargetOf } from './key-vault-target.ts';
import type { AzureSettings } from './settings.ts';
import { settingsOf } from './testing/azure-stores.ts';

const { signal } = new AbortController();
const before = { ...process.env };
let fake: AzureFake;
let proxy: TestProxy;

beforeAll(async () => {
  fake = await AzureFake.start();
  fake.vault('shop').put('name', '1');
  fake.store('shop').put('', 'name', '1');
});
afterAll(() => fake.close());
beforeEach(async () => {
  proxy = await TestProxy.start();
});
afterEach(() => {
  proxy.close();
  for (const name of Object.keys(process.env)) if (!Object.hasOwn(before, name)) delete process.env[name];
  Object.assign(process.env, before);
});

const vault = () => keyVaultTargetOf(keyVaultDefinition('blob', { vault: 'shop', tenant_id: fake.entra.tenant }));
const settingsWith = (env: Readonly<Record<string, string>>): AzureSettings => settingsOf({ env: { ...fake.env, ...env } });

const readers: readonly (readonly [string, (settings: AzureSettings) => Promise<unknown>])[] = [
  ['Key Vault', (settings) => secretClientOf(vault(), settings).current.getSecret('name')],
  [
    'App Configuration',
    (settings) =>
      configurationClientOf({ ...vault(), host: 'shop.azconfig.io' }, settings)
        .current.listConfigurationSettings()
        .byPage()
        .next(),
  ],
  [
    'workloads and keys',
    (settings) =>
      new JsonClient('https://vault.azure.net', vault().identity, settings).send(
        'https://shop.vault.azure.net/secrets/name?api-version=7.4',
        {
          method: 'GET',
          signal,
        },
      ),
  ],
];

describe.each(readers)('the client for %s', (_name, read) => {
  test('the call for the token and the call to the service use the proxy', async () => {
    await read(settingsWith(proxy.env));
    // The credentials and the client have a connection each.
    expect(proxy.reached).toEqual([new URL(fake.url).host, new URL(fake.url).host]);
  });

  test('an address in a range of NO_PROXY is reached directly', async () => {
    const env = { HTTPS_PROXY: new URL(proxy.url).host, NO_PROXY: '<-loopback>,127.0.0.0/8' };
    Object.assign(process.env, env);
    await read(settingsWith(env));
    expect(proxy.reached).toEqual([]);
  });

  test('a proxy that refuses the connection is named', async () => {
    proxy.refusal = 407;
    const error = await read(settingsWith(proxy.env)).catch((caught: unknown) => targetErrorOf(caught, 'reading'));
    expect(String(error)).toContain('HTTPS_PROXY');
  });
});

test('the service for managed identities is reached without the proxy', async () => {
  const server = createServer((_request, response) => {
    const token = { access_token: 'managed', expires_on: String(Math.floor(Date.now() / 1_000) + 3_600) };
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(token));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    // With these variables of App Service, the SDK does not ask the metadata service of the machine.
    const service = {
      IDENTITY_ENDPOINT: `http://127.0.0.1:${(server.address() as AddressInfo).port}/msi/token`,
      IDENTITY_HEADER: 'x',
    };
    Object.assign(process.env, proxy.env, service);
    const identity = { credential: 'managed-identity', tenantId: '', clientId: '', subscriptionId: '' };
    const credential = credentialOf(identity, settingsWith({ ...proxy.env, ...service }));
    expect((await credential.getToken('https://vault.azure.net/.default'))?.token).toBe('managed');
    expect(proxy.reached).toEqual([]);
  } finally {
    server.close();
  }
});
