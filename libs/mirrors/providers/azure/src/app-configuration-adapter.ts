import type { CloudProvider, ProviderContext } from '@env-cli/outbox';
import { LazyStore, type ProviderAdapter, type StoreCalls, type TargetDefinition } from '@env-cli/provider-common';

import {
  appConfigurationDefinition,
  appConfigurationLimits,
  type AppConfigurationTarget,
  appConfigurationTargetOf,
} from './app-configuration-target.ts';
import { renderSettings } from './setting-rendering.ts';
import type { AzureProviderSettings, AzureSettings } from './settings.ts';
import { withMemberIdentity } from './member-defaults.ts';

export const appConfigurationAdapter: ProviderAdapter<AzureProviderSettings> = {
  definitionOf: ({ layout, values }, { azure }) =>
    appConfigurationDefinition(layout, {
      ...withMemberIdentity(values, azure),
      secrets_vault: values['secrets_vault'] || azure.vault,
    }),
  open: (definition, context, { azure }) => openAppConfiguration(definition, context, azure.credentials),
};

/** Opens the store of a mirror. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openAppConfiguration(
  definition: Pick<TargetDefinition, 'options' | 'layout'>,
  context: ProviderContext,
  settings: AzureSettings,
): CloudProvider {
  const target = appConfigurationTargetOf(definition);
  return new LazyStore(
    appConfigurationLimits(target),
    (environment, variables) => renderSettings(target, context.hash, environment, variables),
    () => loadStore(target, context, settings),
  );
}

/** Loads the SDK with the first call of a mirror, because it needs up to a second and 40 MB. */
async function loadStore(target: AppConfigurationTarget, context: ProviderContext, settings: AzureSettings): Promise<StoreCalls> {
  const [{ configurationClientOf }, { AppConfigurationCalls }] = await Promise.all([
    import('./app-configuration-client.ts'),
    import('./app-configuration-calls.ts'),
  ]);
  const { secrets } = target;
  const vault = secrets === null ? null : (await import('./key-vault-client.ts')).secretClientOf(secrets, settings);
  return new AppConfigurationCalls(target, context, configurationClientOf(target, settings), vault);
}
