import type { KeyServiceProvider } from '@env-cli/provider-common';

import type { HashicorpProviderSettings } from './adapter.ts';

/** Keys of the transit secrets engine of HashiCorp Vault or OpenBao. */
export const vaultTransit = {
  form: 'vault:MOUNT/KEY',
  pattern: /^([A-Za-z0-9_-][A-Za-z0-9_.-]*\/)+[A-Za-z0-9_-][A-Za-z0-9_.-]*$/,
  load: async () => (await import('./vault-key.ts')).vaultKey,
} as const satisfies KeyServiceProvider<HashicorpProviderSettings>;
