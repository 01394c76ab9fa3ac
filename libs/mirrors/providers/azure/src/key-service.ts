import type { KeyServiceProvider } from '@env-cli/provider-common';

import type { AzureProviderSettings } from './settings.ts';

/** RSA keys of Azure Key Vault and Managed HSM. The version is necessary, because only it decrypts what it has encrypted. */
export const azureKeyVaultKey = {
  form: 'azure:https://VAULT.vault.azure.net/keys/NAME/VERSION',
  pattern:
    /^https:\/\/[a-z0-9-]{3,24}\.(vault\.azure\.(net|cn)|vault\.usgovcloudapi\.net|managedhsm\.azure\.net)\/keys\/[A-Za-z0-9-]{1,127}\/[0-9a-f]{32}$/,
  load: async () => (await import('./vault-key.ts')).vaultKey,
} as const satisfies KeyServiceProvider<AzureProviderSettings>;
