import type { MirrorProvider } from '@env-cli/provider-common';

import { secretBytesMax, settingBytesMax } from './limits.ts';
import { targetOptions } from './target-options.ts';

/** Secrets of Azure Key Vault. */
export const azureKeyVault = {
  name: 'azure-key-vault',
  flag: '--azure-key-vault',
  text: 'write secrets to Azure Key Vault',
  site: { vendor: 'Azure', service: 'Key Vault', account: ['vault'] },
  options: targetOptions['azure-key-vault'],
  store: {
    features: ['secrets', 'versions', 'undelete'],
    valueBytesMax: secretBytesMax,
    totalBytesMax: null,
    acceptsEmptyValues: true,
    regionNames: null,
  },
  describe: ({ vault, prefix, layout }) => `azure-key-vault:${vault}/${prefix} (${layout})`,
  load: async () => (await import('./key-vault-adapter.ts')).keyVaultAdapter,
} as const satisfies MirrorProvider;

/** Key-values of Azure App Configuration. */
export const azureAppConfiguration = {
  name: 'azure-app-configuration',
  flag: '--azure-app-configuration',
  text: 'write key-values to Azure App Configuration',
  site: { vendor: 'Azure', service: 'App Configuration', account: ['store'] },
  options: targetOptions['azure-app-configuration'],
  store: {
    features: ['compare-and-set', 'versions'],
    valueBytesMax: settingBytesMax,
    totalBytesMax: null,
    acceptsEmptyValues: true,
    regionNames: null,
    stampEffect:
      'App Configuration records a change of tags as a revision with a new ETag, so programs that watch a key read its value again.',
  },
  describe: ({ store, prefix, layout }) => `azure-app-configuration:${store}/${prefix} (${layout})`,
  load: async () => (await import('./app-configuration-adapter.ts')).appConfigurationAdapter,
} as const satisfies MirrorProvider;

/** Application settings of App Service apps, which include function apps. */
export const azureFunctions = {
  name: 'azure-functions',
  flag: '--azure-functions',
  text: 'write variables to App Service apps and function apps, which then restart',
  site: { vendor: 'Azure', service: 'App Service', account: ['resourceGroup'] },
  options: targetOptions['azure-functions'],
  store: null,
  describe: ({ resourceGroup, slot, nameTemplate }) =>
    `azure-functions:${resourceGroup}/${nameTemplate}${slot === '' ? '' : ` (slot ${slot})`}`,
  load: async () => (await import('./workloads/functions-adapter.ts')).functionsAdapter,
} as const satisfies MirrorProvider;

/** Environment variables of containers in Azure Container Instances. */
export const azureContainerInstances = {
  name: 'azure-container-instances',
  flag: '--azure-container-instances',
  text: 'write variables to container groups of Azure Container Instances, which then restart',
  site: { vendor: 'Azure', service: 'Container Instances', account: ['resourceGroup'] },
  options: targetOptions['azure-container-instances'],
  store: null,
  describe: ({ resourceGroup, container, nameTemplate }) =>
    `azure-container-instances:${resourceGroup}/${nameTemplate}${container === '' ? '' : ` (container ${container})`}`,
  load: async () => (await import('./workloads/container-instances-adapter.ts')).containerInstancesAdapter,
} as const satisfies MirrorProvider;
