import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import { LazyStore, type ProviderAdapter, render, type StoreCalls, type TargetDefinition } from '@env-cli/provider-common';

import { keyVaultDefinition, keyVaultLimits, keyVaultRules, type KeyVaultTarget, keyVaultTargetOf } from './key-vault-target.ts';
import type { AzureProviderSettings, AzureSettings } from './settings.ts';
import { withMemberIdentity } from './member-defaults.ts';

export const keyVaultAdapter: ProviderAdapter<AzureProviderSettings> = {
  definitionOf: ({ layout, values }, { azure }) =>
    keyVaultDefinition(layout, { ...withMemberIdentity(values, azure), vault: values['vault'] || azure.vault }),
  open: (definition, context, { azure }) => openKeyVault(definition, context, azure.credentials),
};

/** Opens the vault of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openKeyVault(
  definition: Pick<TargetDefinition, 'options' | 'layout'>,
  context: ProviderContext,
  settings: AzureSettings,
): CloudProvider {
  const target = keyVaultTargetOf(definition);
  const rules = keyVaultRules(target);
  return new LazyStore(
    keyVaultLimits(target),
    (environment, variables) => render(target, rules, environment, variables),
    () => loadKeyVault(target, context, settings),
  );
}

/** Loads the SDK with the first call of a mirror, because it needs up to a second and 40 MB. */
async function loadKeyVault(target: KeyVaultTarget, context: ProviderContext, settings: AzureSettings): Promise<StoreCalls> {
  const [{ secretClientOf }, { KeyVaultCalls }] = await Promise.all([
    import('./key-vault-client.ts'),
    import('./key-vault-calls.ts'),
  ]);
  return new KeyVaultCalls(target, context, secretClientOf(target, settings));
}
