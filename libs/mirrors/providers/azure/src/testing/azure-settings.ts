import { randomUUID } from 'node:crypto';

import type { AppConfigurationClient } from '@azure/app-configuration';
import type { MirrorLayout } from '@env-cli/mirroring';
import type { CloudProvider } from '@env-cli/outbox';
import { externalChange, StoreHarness, type StoreUnderTest } from '@env-cli/provider-common/testing';

import type { AzureFake } from '../../../../../../test/support/azure/azure-fake.ts';
import { openAppConfiguration } from '../app-configuration-adapter.ts';
import { configurationClientOf } from '../app-configuration-client.ts';
import { appConfigurationDefinition, appConfigurationTargetOf } from '../app-configuration-target.ts';
import { type RealPlace, realSpacingMs, settingsOf } from './azure-stores.ts';
import { fieldsOf, settingsInUse, userContext } from './stores-in-use.ts';

// Loads the SDK before the tests. The test clock stops during calls, but not during loading.
await import('../app-configuration-calls.ts');

/** A store that no other test uses, or a prefix of a real store. */
export function storeUnderTest(layout: MirrorLayout, fake: AzureFake | null, real: RealPlace | null): StoreUnderTest {
  const id = randomUUID().slice(0, 8);
  const settings = fake === null ? { clientIdEnv: '', clientSecretEnv: '', env: process.env } : settingsOf(fake);
  const values = {
    store: real?.name ?? `store-${id}`,
    prefix: `env-cli-test/${id}`,
    ...(fake === null ? {} : { tenant_id: fake.entra.tenant }),
  };
  if (fake !== null) fake.store(values.store);
  const definition = appConfigurationDefinition(layout, values);
  const target = appConfigurationTargetOf(definition);
  const { prefix, names } = target;
  const client = configurationClientOf(target, settings).current;
  const contents: StoreUnderTest['contents'] = async (environments) => {
    const found: Record<string, Record<string, string>> = {};
    for await (const { key, label = '', value = '' } of client.listConfigurationSettings({ keyFilter: `${prefix}*` })) {
      if (!environments.includes(label)) continue;
      found[label] = { ...found[label], ...(layout === 'blob' ? fieldsOf(value) : { [key.slice(prefix.length)]: value }) };
    }
    return Object.fromEntries(Object.entries(found).filter(([, variables]) => Object.keys(variables).length > 0));
  };
  return {
    definition,
    definitionWith: (more, otherLayout) => appConfigurationDefinition(otherLayout, { ...values, ...more }),
    acceptsEmptyValues: true,
    foldingTemplate: '{variable:kebab}',
    writeCallsPerKey: 1,
    open: (mirror, context) => withPlainVariables(openAppConfiguration(mirror, context, settings)),
    contents,
    ...(fake !== null && { inUse: settingsInUse(target, client, fake.store(values.store)) }),
    changeExternally: externalChange({
      layout,
      names,
      contents,
      put: (key, value, _variable, environment) => put(client, environment, key.slice(environment.length + 1), value),
    }),
    ...(real === null ? {} : { beforeCall: () => new Promise<void>((go) => setTimeout(go, realSpacingMs)) }),
    close: async () => {
      if (real === null) return;
      for await (const setting of client.listConfigurationSettings({ keyFilter: `${prefix}*` })) {
        await client.deleteConfigurationSetting(setting);
      }
    },
  };
}

/** The cluster of the harness marks every variable as a secret, and mirrors to App Configuration refuse secrets. */
function withPlainVariables(provider: CloudProvider): CloudProvider {
  const render = provider.render.bind(provider);
  const plain: CloudProvider['render'] = (environment, variables) =>
    render(
      environment,
      variables.map((variable) => ({ ...variable, secret: variable.name.startsWith('SECRET_') })),
    );
  return Object.assign(provider, { render: plain });
}

/** Writes a value as the Azure portal does: with the tags that the key-value has. */
async function put(client: AppConfigurationClient, label: string, key: string, value: string): Promise<void> {
  const before = await client.getConfigurationSetting({ key, label }).catch(() => null);
  await client.setConfigurationSetting({ key, label, value, ...(before?.tags === undefined ? {} : { tags: before.tags }) });
}

/** A cluster in memory, its outbox workers, and a store of the fake that no other test uses. */
export function storeHarness(fake: AzureFake) {
  const name = `store-${randomUUID().slice(0, 8)}`;
  const harness = new StoreHarness((mirror, context) =>
    withPlainVariables(openAppConfiguration(mirror, context, settingsOf(fake))),
  );
  const definitionOf = (options: Readonly<Record<string, string>> = {}, layout: MirrorLayout = 'per-variable') =>
    appConfigurationDefinition(layout, { store: name, tenant_id: fake.entra.tenant, ...options });
  const open = (options: Readonly<Record<string, string>> = {}) =>
    openAppConfiguration(definitionOf(options), userContext, settingsOf(fake));
  return { harness, open, store: fake.store(name), definitionOf };
}
