import type { AppConfigurationClient, ConfigurationSetting } from '@azure/app-configuration';
import type { SecretClient, SecretProperties } from '@azure/keyvault-secrets';
import type { CloudProvider, ObjectsRequest, ProviderContext, ReadCalls } from '@env-cli/outbox';
import type { AccountInUse, InspectedObject } from '@env-cli/outbox/testing';
import type { ObjectTarget } from '@env-cli/provider-common';
import { hash } from '@env-cli/provider-common/testing';
import { decodeUtf8 } from '@env-cli/support';

import type { AppConfigurationFake } from '../../../../../../test/support/azure/app-configuration-fake.ts';
import type { KeyVaultFake } from '../../../../../../test/support/azure/key-vault-fake.ts';
import type { AppConfigurationTarget } from '../app-configuration-target.ts';
import type { KeyVaultTarget } from '../key-vault-target.ts';
import { SettingNames } from '../setting-names.ts';

/** The context of a user who looks at a store. */
export const userContext: ProviderContext = { owner: { clusterId: 'c0ffee', mirror: 'manual' }, hash };

/** What an adoption learns about each object: its problem, its obstacle, or else its variable as `NAME=value`. */
export async function surveyOf(provider: CloudProvider, request: Partial<ObjectsRequest> = {}): Promise<Record<string, unknown>> {
  const calls: ReadCalls = { read: (call) => call(new AbortController().signal) };
  const found: Record<string, unknown> = {};
  for await (const { key, problem, obstacle, variables } of provider.objects!(
    { environment: null, withValues: true, ...request },
    calls,
  )) {
    found[key] = problem ?? (await obstacle?.()) ?? variables?.map(({ name, value }) => `${name}=${decodeUtf8(value)}`).join();
  }
  return found;
}

/** The fields of a JSON object as strings. */
export function fieldsOf(json: string): Record<string, string> {
  return Object.fromEntries(Object.entries(JSON.parse(json)).map(([name, value]) => [name, String(value)]));
}

export function vaultInUse(target: KeyVaultTarget, client: SecretClient, vault: KeyVaultFake): AccountInUse {
  const secretsOf = async (environment: string) => {
    const found = [];
    for await (const { name } of client.listPropertiesOfSecrets()) {
      if (target.names.environmentOf(name) === environment) found.push(await client.getSecret(name));
    }
    return found;
  };
  return {
    async seed(environment, variables) {
      for (const [key, value] of objectsOf(target, environment, variables)) {
        const times = { notBefore: new Date(), expiresOn: new Date(Date.now() + 30 * 86_400_000) };
        await client.setSecret(key, value, { contentType: 'setting', tags: { team: 'shop' }, ...times });
        vault.age(key);
      }
    },
    async inspect(environment) {
      const found: Record<string, InspectedObject> = {};
      for (const { name, value = '', properties } of await secretsOf(environment)) {
        const { contentType, tags, notBefore, expiresOn, version } = properties;
        const versions: SecretProperties[] = [];
        for await (const each of client.listPropertiesOfSecretVersions(name)) versions.push(each);
        found[name] = {
          properties: { contentType, tags, validityMs: Number(expiresOn) - Number(notBefore), types: typesOf(target, value) },
          hasStamp: versions.some(hasStamp),
          content: { value, version, expiresOn },
        };
      }
      return found;
    },
    async manage(environment) {
      for (const { name, properties } of await secretsOf(environment)) {
        const tags = { ...properties.tags, CredentialId: 'key1', ProviderAddress: 'storageAccounts/shop' };
        await client.updateSecretProperties(name, properties.version!, { tags });
      }
      return { writesValue: true };
    },
    async addOddObjects(environment) {
      const place = `${target.prefix}${environment}`;
      vault.put(`${place}--Tls`, 'MIIK', {}, { managed: true, contentType: 'application/x-pkcs12' });
      for (const name of ['', '2fa', 'disabled', 'deleted']) await client.setSecret(`${place}--${name}`, '');
      vault.disable(`${place}--disabled`);
      vault.remove(`${place}--deleted`);
    },
    denyWrites: async (isDenied) => void (vault.policyDaysMax = isDenied ? 90 : null),
  };
}

export function settingsInUse(
  target: AppConfigurationTarget,
  client: AppConfigurationClient,
  store: AppConfigurationFake,
): AccountInUse {
  const settingsOf = async (labelFilter: string) => {
    const found: ConfigurationSetting[] = [];
    for await (const setting of client.listConfigurationSettings({ labelFilter })) found.push(setting);
    return found;
  };
  return {
    async seed(environment, variables) {
      for (const [name, value] of objectsOf(target, environment, variables)) {
        const properties = { contentType: 'text/x-setting', description: 'of the shop', tags: { team: 'shop' } };
        await client.addConfigurationSetting({ ...SettingNames.idOf(name), value, ...properties });
      }
    },
    async inspect(environment) {
      const found: Record<string, InspectedObject> = {};
      for (const { key, value = '', contentType, description, tags } of await settingsOf(environment)) {
        found[key] = {
          properties: { contentType, description, tags, types: typesOf(target, value) },
          hasStamp: hasStamp({ tags }),
          content: value,
        };
      }
      return found;
    },
    async manage(environment) {
      for (const setting of await settingsOf(environment)) {
        await client.setConfigurationSetting({ ...setting, tags: { ...setting.tags, ManagedBy: 'Terraform' } });
      }
      return { writesValue: false };
    },
    async addOddObjects(environment) {
      for (const label of [environment, '', '_', 'a:b']) store.put(label, `${target.prefix}App:No value`, null);
      store.lock(environment, `${target.prefix}App:No value`);
    },
    // Azure Policy does not cover key-values. A lock denies a write that the role allows.
    async denyWrites(isDenied) {
      for (const { label = '', key } of await settingsOf('*')) store.lock(label, key, isDenied);
    },
  };
}

/** The objects of another program. Its JSON has numbers, booleans and spaces. */
function objectsOf(
  { layout, names }: ObjectTarget,
  environment: string,
  variables: Readonly<Record<string, string>>,
): [string, string][] {
  if (layout !== 'blob') return Object.entries(variables).map(([name, value]) => [names.key(environment, name), value]);
  return [[names.key(environment, ''), JSON.stringify(variables, null, 2).replaceAll(/"(\d+|true|false)"/g, '$1')]];
}

function typesOf({ layout }: ObjectTarget, value: string): string[] {
  return layout === 'blob' ? Object.entries(JSON.parse(value)).map(([name, field]) => `${name} ${typeof field}`) : [];
}

function hasStamp({ tags = {} }: { readonly tags?: object | undefined }): boolean {
  return Object.keys(tags).some((name) => name.startsWith('env-cli'));
}
