import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import { cloudAdapter, LazyStore, render, type StoreCalls, type TargetDefinition } from '@env-cli/provider-common';
import { AzureKeyVaultTargetSchema } from '@env-cli/wire';

import { keyVaultDefinition, keyVaultLimits, keyVaultRules, type KeyVaultTarget, keyVaultTargetOf } from './key-vault-target.ts';
import type { AzureSettings } from './settings.ts';
import { sectionOf, withMemberIdentity } from './member-defaults.ts';
import { targetOptions } from './target-options.ts';

export const keyVaultAdapter = cloudAdapter({
  schema: AzureKeyVaultTargetSchema,
  options: targetOptions['azure-key-vault'],
  sectionOf,
  definitionOf: ({ layout, values }, azure) =>
    keyVaultDefinition(layout, { ...withMemberIdentity(values, azure), vault: values['vault'] || azure.vault }),
  open: (definition, context, { credentials }) => openKeyVault(definition, context, credentials),
});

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
