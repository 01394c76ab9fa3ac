import type { MirrorLayout } from '@env-cli/mirroring';
import { type TargetLimits, InvalidOption, TargetError } from '@env-cli/outbox';
import {
  FlatNames,
  type FlatNameRules,
  flatPrefixOf,
  objectPoliciesOf,
  type ObjectTarget,
  optionValuesOf,
  storedOptionsOf,
  type StoreRules,
  tagsIn,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { type AzureIdentityOptions, identityOf } from './identity.ts';
import { secretBytesMax } from './limits.ts';
import { targetOptions } from './target-options.ts';

const provider = 'azure-key-vault';

/** The vault and the names of a mirror. */
export interface KeyVaultTarget extends ObjectTarget {
  readonly names: FlatNames;
  /** Such as `payments.vault.azure.net`. */
  readonly host: string;
  /** The prefix of all names, with a `-` at its end unless it is empty. */
  readonly prefix: string;
  readonly identity: AzureIdentityOptions;
  /** The tags of new secrets. */
  readonly tags: Readonly<Record<string, string>>;
  /** How long each version is valid, in milliseconds. Null: the mirror adds no expiry. */
  readonly validityMs: number | null;
}

/** Names of secrets ignore case, so that all names are in lower case. */
const nameRules: FlatNameRules = {
  fold: (name) => name.replaceAll(/[/._]/g, '-').toLowerCase(),
  templates: { 'per-variable': '{environment}--{variable:kebab}', blob: '{environment}' },
};

/**
 * Creates a definition. `values` contains options by key; missing options have their defaults. Throws {@link TargetError} (`refused`) for invalid
 * options.
 */
export function keyVaultDefinition(layout: MirrorLayout, values: Readonly<Record<string, string>>): TargetDefinition {
  const host = vaultHostOf(values['vault'] ?? '');
  const { prefix, segments } = flatPrefixOf(values['prefix'] ?? '', nameRules.fold);
  const definition: TargetDefinition = {
    provider,
    targetKey: [provider, host, ...segments].join('/'),
    options: storedOptionsOf(provider, targetOptions[provider], { ...values, vault: host, prefix }),
    layout,
  };
  keyVaultTargetOf(definition);
  return definition;
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function keyVaultTargetOf({ options, layout }: Pick<TargetDefinition, 'options' | 'layout'>): KeyVaultTarget {
  const values = optionValuesOf(provider, targetOptions[provider], options);
  const prefix = values['prefix']!;
  return {
    host: values['vault']!,
    prefix,
    ...objectPoliciesOf(layout, values),
    names: new FlatNames(prefix, values['name_template']!, layout, nameRules),
    identity: identityOf(values),
    tags: tagsIn(values['tags']!),
    validityMs: Number(values['validity_ms']) || null,
  };
}

/** The host of a vault, from its name, its host or its URL. */
export function vaultHostOf(written: string): string {
  if (written === '') {
    throw new InvalidOption('vault', 'the vault is unknown: set it in the mirror or as cloud.providers.azure.key_vault_name');
  }
  const host = written
    .toLowerCase()
    .replace(/^https:\/\//, '')
    .replace(/\/$/, '');
  if (host.includes('.privatelink.')) {
    const problem = `${host} is the name of a private endpoint: use the name of the vault, which DNS resolves to the private endpoint`;
    throw new TargetError('refused', problem);
  }
  return host.includes('.') ? host : `${host}.vault.azure.net`;
}

const nameCharactersMax = 127;

/** What Key Vault accepts. It needs neither the SDK nor a call. */
export function keyVaultRules(target: Pick<KeyVaultTarget, 'emptyValues'>): StoreRules {
  return {
    nameProblem: (name) => {
      if (!/^[0-9a-z-]+$/.test(name)) return `${name} is not a valid name of a secret: it must consist of letters, digits and -`;
      const over = name.length - nameCharactersMax;
      if (over <= 0) return null;
      return `its name is ${over} characters too long for Key Vault: shorten the name of the environment, the variable or the prefix`;
    },
    valueProblem: (bytes) => {
      // Key Vault accepts empty values, but some of its readers do not.
      if (bytes.length === 0 && target.emptyValues === 'skip') return 'the mirror skips empty values';
      if (bytes.length <= secretBytesMax) return null;
      return `the value has ${bytes.length} bytes, and a secret of Key Vault can have at most ${secretBytesMax}: split it`;
    },
    attributes: () => '',
  };
}

/**
 * Rates per vault and region (documentation of Key Vault, "Service limits"): 300 created secrets and 4,000 other calls in 10 seconds. The mirror
 * uses 90 % of them.
 */
export function keyVaultLimits({ host }: Pick<KeyVaultTarget, 'host'>): TargetLimits {
  return {
    // Key Vault normally responds within a second. A new leader waits this long.
    callMsMax: 15_000,
    callsPerSecond: 360,
    callsBurst: 50,
    meters: { write: { callsPerSecond: 27, callsBurst: 20 } },
    quota: `${provider}/${host}`,
    deliveriesMax: 16,
    perMember: false,
  };
}
