import { randomUUID } from 'node:crypto';

import type { SecretClient } from '@azure/keyvault-secrets';
import type { MirrorLayout } from '@env-cli/mirroring';
import { externalChange, StoreHarness, type StoreUnderTest } from '@env-cli/provider-common/testing';

import type { AzureFake } from '../../../../../../test/support/azure/azure-fake.ts';
import { openKeyVault } from '../key-vault-adapter.ts';
import { secretClientOf } from '../key-vault-client.ts';
import { keyVaultDefinition, keyVaultTargetOf } from '../key-vault-target.ts';
import type { AzureSettings } from '../settings.ts';
import { fieldsOf, userContext, vaultInUse } from './stores-in-use.ts';

// Loads the SDK before the tests. The test clock stops during calls, but not during loading.
await import('../key-vault-calls.ts');

/** The settings of a member that uses only the fake. */
export function settingsOf({ env }: Pick<AzureFake, 'env'>): AzureSettings {
  return { clientIdEnv: 'FAKE_CLIENT_ID', clientSecretEnv: 'FAKE_CLIENT_SECRET', env };
}

/** A disposable vault or store of Azure itself, with the default credentials of the SDK. */
export interface RealPlace {
  readonly name: string;
}

/** The place that an environment variable names; null if it is not set. */
export function realPlace(variable: string): RealPlace | null {
  const name = process.env[variable] ?? '';
  return name === '' ? null : { name };
}

/** Delay between calls to Azure itself, in milliseconds, because the test clock does not slow them down. */
export const realSpacingMs = 50;

/** A vault that no other test uses, or a prefix of a real vault. */
export function vaultUnderTest(layout: MirrorLayout, fake: AzureFake | null, real: RealPlace | null): StoreUnderTest {
  const id = randomUUID().slice(0, 8);
  const settings = fake === null ? { clientIdEnv: '', clientSecretEnv: '', env: process.env } : settingsOf(fake);
  const values = {
    vault: real?.name ?? `t${id}`,
    prefix: `env-cli-test-${id}`,
    ...(fake === null ? {} : { tenant_id: fake.entra.tenant }),
  };
  if (fake !== null) fake.vault(values.vault);
  const definition = keyVaultDefinition(layout, values);
  const target = keyVaultTargetOf(definition);
  const { names, prefix } = target;
  const client = secretClientOf(target, settings).current;
  const vault = new RawVault(client, prefix);
  const contents: StoreUnderTest['contents'] = async (environments) => {
    const found: Record<string, Record<string, string>> = {};
    for (const [key, { value, variable }] of await vault.all()) {
      const environment = environments.find((each) => names.environmentPart(names.key(each, 'x')) === names.environmentPart(key));
      if (environment === undefined) continue;
      found[environment] = { ...found[environment], ...(layout === 'blob' ? fieldsOf(value) : { [variable]: value }) };
    }
    return Object.fromEntries(Object.entries(found).filter(([, variables]) => Object.keys(variables).length > 0));
  };
  return {
    definition,
    definitionWith: (more, otherLayout) => keyVaultDefinition(otherLayout, { ...values, ...more }),
    acceptsEmptyValues: true,
    foldingTemplate: '{environment}--{variable}',
    writeCallsPerKey: 1,
    open: (mirror, context) => openKeyVault(mirror, context, settings),
    contents,
    ...(fake !== null && { inUse: vaultInUse(target, client, fake.vault(values.vault)) }),
    changeExternally: externalChange({ layout, names, contents, put: (key, value, variable) => vault.put(key, value, variable) }),
    ...(real === null ? {} : { beforeCall: () => new Promise<void>((go) => setTimeout(go, realSpacingMs)) }),
    close: () => (real === null ? Promise.resolve() : vault.deleteAll()),
  };
}

/** Secrets, as another program uses them. */
class RawVault {
  readonly #client: SecretClient;
  readonly #prefix: string;
  /** The spelling of variables, which the names of secrets lose. */
  readonly #spellings = new Map<string, string>();

  constructor(client: SecretClient, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
  }

  async all(): Promise<Map<string, { readonly value: string; readonly variable: string }>> {
    const found = new Map<string, { readonly value: string; readonly variable: string }>();
    for await (const { name, tags, enabled } of this.#client.listPropertiesOfSecrets()) {
      if (!name.startsWith(this.#prefix) || enabled === false) continue;
      const { value = '' } = await this.#client.getSecret(name);
      found.set(name, {
        value,
        variable: tags?.['env-cli-variable'] ?? this.#spellings.get(name) ?? name.split('--').at(-1)!.toUpperCase(),
      });
    }
    return found;
  }

  /** Writes a new version, which starts without the tags of the version before. */
  async put(name: string, value: string, variable: string): Promise<void> {
    this.#spellings.set(name, variable);
    await this.#client.setSecret(name, value);
  }

  /** Deletes all secrets. They stay recoverable until the vault purges them. */
  async deleteAll(): Promise<void> {
    for (const name of (await this.all()).keys()) await this.#client.beginDeleteSecret(name);
  }
}

/** A cluster in memory, its outbox workers, and a vault of the fake that no other test uses. */
export function vaultHarness(fake: AzureFake, settings: AzureSettings = settingsOf(fake)) {
  const name = `t${randomUUID().slice(0, 8)}`;
  const harness = new StoreHarness((mirror, context) => openKeyVault(mirror, context, settings));
  const definitionOf = (options: Readonly<Record<string, string>> = {}, layout: MirrorLayout = 'per-variable') =>
    keyVaultDefinition(layout, { vault: name, tenant_id: fake.entra.tenant, ...options });
  const open = (options: Readonly<Record<string, string>> = {}) => openKeyVault(definitionOf(options), userContext, settings);
  return { name, harness, open, vault: fake.vault(name), definitionOf };
}
