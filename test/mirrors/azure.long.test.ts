import { describe, expect, test } from '@jest/globals';

import { useCluster } from '../kit/cluster.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import { AzureFake } from '../support/azure/azure-fake.ts';

const azure = closedAtEnd(await AzureFake.start());
// The credentials are in variables that only the configuration names. The SDK of Azure would not find them by itself.
const flags = [
  `--azure-tenant-id=${azure.entra.tenant}`,
  '--azure-client-id-env=FAKE_CLIENT_ID',
  '--azure-client-secret-env=FAKE_CLIENT_SECRET',
  '--azure-key-vault-name=payments-prod',
  `--azure-subscription-id=${azure.management.subscription}`,
  '--mirror-scan-interval=2s',
];
const { client, processes } = await useCluster({ members: 3, needs: 'mirrors', env: azure.env, flags });

describe('mirrors of real members to Azure (our own fake)', () => {
  test('a write arrives in the vault, and a change of another program is replaced', async () => {
    const vault = azure.vault('payments-prod');
    const { mirror } = await client.mirrors.create({ name: 'vault', scope: '/', target: { provider: 'azure-key-vault' } });
    expect(mirror.target).toMatchObject({ vault: 'payments-prod.vault.azure.net', tenantId: azure.entra.tenant, prefix: '' });
    const wanted = { 'shop-prod--db-url': 'postgres://a', 'shop-prod--port': '1' };
    await client.environments.set(
      'shop/prod',
      { DB_URL: 'postgres://a', PORT: '1' },
      { createIfAbsent: true, awaitMirrors: { names: ['vault'], timeoutMs: 60_000 } },
    );
    expect(vault.values()).toEqual(wanted);
    vault.put('shop-prod--port', 'changed by hand');
    await vault.written('shop-prod--port', '1');
    expect(vault.values()).toEqual(wanted);
  });

  test('after the leader fails during a burst, all values are written exactly once', async () => {
    const vault = azure.vault('payments-prod');
    const variables = Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`KEY_${i}`, `value ${i}`]));
    await client.environments.set('burst', variables, { createIfAbsent: true });
    await vault.written('burst--key-9', 'value 9');
    const { leaderId } = await client.cluster.status();
    await processes.end(leaderId, 'SIGKILL');
    expect((await client.mirrors.wait({ names: ['vault'], timeoutMs: 120_000 })).behind).toEqual([]);
    const names = Object.keys(variables).map((name) => `burst--${name.toLowerCase().replace('_', '-')}`);
    expect(names.map((name) => vault.versions(name).map(({ value }) => value))).toEqual(
      Object.values(variables).map((value) => [value]),
    );
    await processes.startStopped();
  }, 240_000);

  test('a store gets plain variables, and references to the secrets in the vault', async () => {
    const store = azure.store('payments');
    await client.mirrors.create({
      name: 'settings',
      scope: '/',
      target: { provider: 'azure-app-configuration', store: 'payments', secrets: 'reference', sentinel: 'ready' },
    });
    const secret = { value: 'hunter2', secret: true };
    await client.environments.set('shop/test', { LOG_LEVEL: 'info', PASSWORD: secret }, { createIfAbsent: true });
    const uri = 'https://payments-prod.vault.azure.net/secrets/shop-test--password';
    await store.written('shop/test', 'PASSWORD', JSON.stringify({ uri }));
    expect(store.values('shop/test')).toMatchObject({ LOG_LEVEL: 'info' });

    const place = { mirror: 'settings' };
    const differences = async () =>
      (await client.clouds.compare(place, 'shop/test')).variables.map(({ difference }) => difference);
    expect((await client.clouds.sync('check', { places: [place], environments: ['shop/test'] })).items).toMatchObject([
      { outcome: 'equal' },
    ]);
    const imported = await client.clouds.import(place, 'shop/test', { environment: 'copy' });
    expect(imported).toMatchObject({ variables: [{ name: 'LOG_LEVEL' }], skippedKeys: ['shop/test:PASSWORD'] });
    await client.mirrors.pause('settings');
    await client.environments.set('shop/test', { PASSWORD: { ...secret, value: 'another' } });
    expect(await differences()).toEqual(['equal', 'changed']);
    await client.mirrors.resume('settings');
    await client.mirrors.delete('settings');
  });

  test('an import reads the numbers of a JSON secret, a change keeps them, and a refusal names its cause', async () => {
    const vault = azure.vault('legacy');
    vault.put('db', '{"username":"shop","port":5432}');
    vault.put('nested', '{"db":{"port":5432}}');
    const place = { target: { provider: 'azure-key-vault', vault: 'legacy', layout: 'blob' } } as const;
    await client.clouds.import(place, 'db', { environment: 'legacy/db', apply: true });
    const { environment } = await client.environments.get('legacy/db', { view: 'full' });
    expect(environment.variables).toMatchObject([
      { name: 'port', value: '5432' },
      { name: 'username', value: 'shop' },
    ]);
    const { version } = await client.clouds.get(place, 'db');
    await expect(client.clouds.update(place, 'db', { set: { username: 'other' } }, { version })).rejects.toThrow(
      'a change would make it a string',
    );
    await expect(client.clouds.import(place, 'nested')).rejects.toThrow('nested has an object in the field db');
  });

  test('with the policy report, a key-value that another program deleted is reported and stays deleted', async () => {
    const store = azure.store('reporting');
    const target = { provider: 'azure-app-configuration', store: 'reporting' } as const;
    await client.mirrors.create({ name: 'reporting', target, prefix: 'reported', confirmPrefix: true, drift: 'report' });
    const awaitMirrors = { names: ['reporting'], timeoutMs: 60_000 };
    await client.environments.set('reported', { A: '1', B: '1' }, { createIfAbsent: true, awaitMirrors });
    store.remove('reported', 'A');
    await client.environments.set('reported', { B: '2' });
    expect((await client.mirrors.wait(awaitMirrors)).stuck).toMatchObject([{ reason: 'dead-letter' }]);
    expect(store.values('reported')).toEqual({ B: '2' });
  });

  test('a function app gets the variables of its environment, and loses them with the mirror', async () => {
    const app = azure.management.app('payments', 'shop-app', { AzureWebJobsStorage: 'x' });
    const { mirror } = await client.mirrors.create({
      name: 'apps',
      target: { provider: 'azure-functions', resourceGroup: 'payments', nameTemplate: 'shop-app', restartIntervalMs: 0 },
      prefix: 'shop/app',
      confirmPrefix: true,
    });
    const { subscription } = azure.management;
    expect(mirror.target).toMatchObject({ subscriptionId: subscription, slot: '', onFailure: 'rollback', restartIntervalMs: 0 });
    await client.environments.set('shop/app', { LOG_LEVEL: 'info' }, { createIfAbsent: true });
    await app.written('LOG_LEVEL', 'info');
    await client.mirrors.update({ ...mirror, deleteBrakePercent: 100 });
    await client.mirrors.delete('apps');
    await app.written('LOG_LEVEL', undefined);
    expect(app.settings()).toEqual({ AzureWebJobsStorage: 'x' });
  });

  test('the options of a mirror to container groups are stored', async () => {
    const target = {
      provider: 'azure-container-instances',
      resourceGroup: 'payments',
      container: 'web',
      plainValues: true,
    } as const;
    const { mirror } = await client.mirrors.create({ name: 'containers', target, scope: 'no/environment' });
    expect(mirror.target).toMatchObject({ ...target, nameTemplate: '{environment}', existingVariables: 'refuse' });
    await client.mirrors.delete('containers');
  });

  test('a validity lets a mirror write to a vault with an Azure Policy, and an update removes it', async () => {
    const vault = azure.vault('guarded');
    vault.policyDaysMax = 90;
    const target = { provider: 'azure-key-vault', vault: 'guarded', validityMs: 90 * 86_400_000 } as const;
    const definition = { name: 'guarded', target, prefix: 'guarded', confirmPrefix: true };
    await expect(client.mirrors.create({ ...definition, target: { ...target, validityMs: 1_000 } })).rejects.toThrow(
      '1 to 3,650 days',
    );
    const { mirror } = await client.mirrors.create(definition);
    expect(mirror.target).toMatchObject({ validityMs: target.validityMs });
    await client.environments.set(
      'guarded',
      { A: '1' },
      { createIfAbsent: true, awaitMirrors: { names: ['guarded'], timeoutMs: 60_000 } },
    );
    expect(vault.values()).toEqual({ 'guarded--a': '1' });
    const updated = await client.mirrors.update({ ...mirror, target: { ...target, validityMs: 0 } });
    expect(updated.mirror.target).not.toHaveProperty('validityMs');
  });

  test('an invalid vault is rejected with an example', async () => {
    const target = { provider: 'azure-key-vault', vault: 'a' } as const;
    await expect(client.mirrors.create({ name: 'other', scope: '/', target })).rejects.toThrow(
      'the name of a vault such as payments-prod',
    );
  });

  test('a mirror that is deleted deletes its secrets', async () => {
    const vault = azure.vault('payments-prod');
    await client.mirrors.delete('vault');
    for (const name of Object.keys(vault.values())) await vault.written(name, null);
    expect(vault.values()).toEqual({});
  });
});
