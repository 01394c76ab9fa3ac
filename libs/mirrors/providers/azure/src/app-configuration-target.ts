import type { MirrorLayout } from '@env-cli/mirroring';
import { type TargetLimits, InvalidOption, TargetError } from '@env-cli/outbox';
import {
  FlatNames,
  objectPoliciesOf,
  type ObjectTarget,
  optionValuesOf,
  storedOptionsOf,
  type StoreRules,
  tagsIn,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { type AzureIdentityOptions, identityOf } from './identity.ts';
import { keyVaultDefinition, type KeyVaultTarget, keyVaultTargetOf, vaultHostOf } from './key-vault-target.ts';
import { settingBytesMax } from './limits.ts';
import { SettingNames } from './setting-names.ts';
import { targetOptions } from './target-options.ts';

const provider = 'azure-app-configuration';

/** The store and the names of a mirror. */
export interface AppConfigurationTarget extends ObjectTarget {
  readonly names: SettingNames;
  /** Such as `payments.azconfig.io`. */
  readonly host: string;
  /** The prefix of all keys, with a `/` at its end unless it is empty. */
  readonly prefix: string;
  readonly identity: AzureIdentityOptions;
  /** The tags of new key-values. */
  readonly tags: Readonly<Record<string, string>>;
  /** The vault with the secrets; null if the mirror refuses secrets. */
  readonly secrets: KeyVaultTarget | null;
  /** The key that is written last; empty if there is none. */
  readonly sentinel: string;
}

/** Creates a definition. Throws {@link TargetError} (`refused`) for invalid options. */
export function appConfigurationDefinition(layout: MirrorLayout, values: Readonly<Record<string, string>>): TargetDefinition {
  const host = hostOf(values['store'] ?? '');
  const segments = (values['prefix'] ?? '').split('/').filter((segment) => segment !== '');
  const prefix = segments.length === 0 ? '' : `${segments.join('/')}/`;
  const isReference = values['secrets'] === 'reference';
  const given = { ...values, store: host, prefix, secrets_vault: isReference ? vaultHostOf(values['secrets_vault'] ?? '') : '' };
  const definition: TargetDefinition = {
    provider,
    targetKey: [provider, host, ...segments].join('/'),
    options: storedOptionsOf(provider, targetOptions[provider], given),
    layout,
  };
  appConfigurationTargetOf(definition);
  return definition;
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function appConfigurationTargetOf({
  options,
  layout,
}: Pick<TargetDefinition, 'options' | 'layout'>): AppConfigurationTarget {
  const values = optionValuesOf(provider, targetOptions[provider], options);
  const prefix = values['prefix']!;
  if (values['secrets'] === 'reference' && layout === 'blob') {
    throw new TargetError(
      'refused',
      'readers resolve references to Key Vault only in the layout per-variable: use that layout, or refuse secrets',
    );
  }
  const templates = { 'per-variable': '{variable}', blob: '{environment}' };
  const flat = new FlatNames(prefix, values['name_template']!, layout, { fold: (name) => name, templates });
  return {
    host: values['store']!,
    prefix,
    ...objectPoliciesOf(layout, values),
    names: new SettingNames(flat),
    identity: identityOf(values),
    tags: tagsIn(values['tags']!),
    secrets: values['secrets'] === 'reference' ? vaultOf(values) : null,
    sentinel: values['sentinel'] === '' ? '' : `${prefix}${values['sentinel']}`,
  };
}

/** The names of the secrets that a mirror to Key Vault with its default template writes. */
function vaultOf(values: Readonly<Record<string, string>>): KeyVaultTarget {
  const place = { vault: values['secrets_vault']!, prefix: values['secrets_prefix']! };
  const { options } = keyVaultDefinition('per-variable', place);
  return { ...keyVaultTargetOf({ options, layout: 'per-variable' }), identity: identityOf(values) };
}

function hostOf(written: string): string {
  const host = written
    .toLowerCase()
    .replace(/^https:\/\//, '')
    .replace(/\/$/, '');
  if (host === '') throw new InvalidOption('store', 'the store is missing: name the App Configuration store');
  return host.includes('.') ? host : `${host}.azconfig.io`;
}

const nameCharactersMax = 256;

/** What App Configuration accepts. It needs neither the SDK nor a call. */
export const appConfigurationRules: StoreRules = {
  nameProblem: (name) => {
    const { label, key } = SettingNames.partsOf(name);
    if (key === '.' || key === '..' || /[%\p{Cc}]/u.test(key)) return `${key} is not a valid key: rename the variable`;
    const over = Math.max(label.length, key.length) - nameCharactersMax;
    if (over <= 0) return null;
    return `its name is ${over} characters too long for App Configuration: shorten the name of the environment, the variable or the prefix`;
  },
  valueProblem: (bytes) => {
    if (bytes.length <= settingBytesMax) return null;
    return `the value has ${bytes.length} bytes, and App Configuration accepts at most ${settingBytesMax}: mirror it to azure-key-vault`;
  },
  attributes: () => '',
};

/**
 * Rate of the standard tier (documentation of App Configuration, "Pricing"): 30,000 calls in an hour. The mirror uses 90 % of it. If the store
 * throttles earlier, as the free tier does, the mirror reduces its rate.
 */
export function appConfigurationLimits({ host }: Pick<AppConfigurationTarget, 'host'>): TargetLimits {
  return {
    // App Configuration normally responds within a second. A new leader waits this long.
    callMsMax: 15_000,
    callsPerSecond: 7.5,
    callsBurst: 100,
    quota: `${provider}/${host}`,
    deliveriesMax: 8,
    perMember: false,
  };
}
