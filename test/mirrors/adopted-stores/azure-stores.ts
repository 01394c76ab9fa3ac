import { configurationClientOf } from '../../../libs/mirrors/providers/azure/src/app-configuration-client.ts';
import {
  appConfigurationDefinition,
  appConfigurationTargetOf,
} from '../../../libs/mirrors/providers/azure/src/app-configuration-target.ts';
import { secretClientOf } from '../../../libs/mirrors/providers/azure/src/key-vault-client.ts';
import { keyVaultDefinition, keyVaultTargetOf } from '../../../libs/mirrors/providers/azure/src/key-vault-target.ts';
import { SettingNames } from '../../../libs/mirrors/providers/azure/src/setting-names.ts';
import { SettingReader } from '../../../libs/mirrors/providers/azure/src/setting-reader.ts';
import { settingsOf } from '../../../libs/mirrors/providers/azure/src/testing/azure-stores.ts';
import type { AzureFake } from '../../support/azure/azure-fake.ts';
import { type SeenObject, teamNote, teamTags, type VendorStore } from './vendor-store.ts';

export function keyVault(azure: AzureFake, vault: string): VendorStore {
  const fake = azure.vault(vault);
  const target = keyVaultTargetOf(keyVaultDefinition('per-variable', { vault, tenant_id: azure.entra.tenant }));
  const client = secretClientOf(target, settingsOf(azure)).current;
  const add: VendorStore['add'] = (name, value, fields) =>
    client.setSecret(name, value, { contentType: 'text/x-setting', tags: teamTags, ...fields });
  const read = async (name: string) => (await client.getSecret(name)).value;
  return {
    flags: `--azure-key-vault --vault ${vault}`,
    add,
    async put(name, value) {
      const { contentType, tags = {} } = (await client.getSecret(name)).properties;
      // A new version has only the tags that the pipeline knows.
      await add(name, value, { contentType, tags: 'team' in tags ? teamTags : undefined });
    },
    read,
    async inspect() {
      const found: Record<string, SeenObject> = {};
      for await (const { name, enabled, contentType, tags, expiresOn } of client.listPropertiesOfSecrets()) {
        found[name] = {
          value: enabled ? (await read(name))! : null,
          versions: fake.versions(name).map((version) => [version.id, version.tags]),
          properties: { enabled, contentType, tags, expiresOn },
        };
      }
      return found;
    },
  };
}

/** A key starts with its label, or with `_` if it has none: `Production:App:Color`. */
export function appConfiguration(azure: AzureFake, store: string): VendorStore {
  azure.store(store);
  const target = appConfigurationTargetOf(appConfigurationDefinition('per-variable', { store, tenant_id: azure.entra.tenant }));
  const clients = configurationClientOf(target, settingsOf(azure));
  const client = clients.current;
  const get = (name: string) => client.getConfigurationSetting(SettingNames.idOf(name));
  const described = { contentType: 'text/x-setting', description: teamNote, tags: teamTags };
  return {
    flags: `--azure-app-configuration --store ${store}`,
    add: (name, value, fields) => client.addConfigurationSetting({ ...SettingNames.idOf(name), value, ...described, ...fields }),
    put: async (name, value) => client.setConfigurationSetting({ ...(await get(name)), value }),
    read: async (name) => (await get(name)).value,
    async inspect() {
      const found: Record<string, SeenObject> = {};
      // The SDK does not escape the token of the next page, and this reader does.
      const pages = new SettingReader(target, clients).pages(null, { read: (call) => call(new AbortController().signal) });
      for await (const page of pages) {
        for (const { label, key, value = null, etag, contentType, description, tags, isReadOnly } of page) {
          found[`${label || '_'}:${key}`] = { value, versions: etag, properties: { contentType, description, tags, isReadOnly } };
        }
      }
      return found;
    },
  };
}
