import type { KeyServiceProvider } from '@env-cli/provider-common';

import type { GoogleProviderSettings } from './adapter.ts';

/** Symmetric keys of Cloud KMS. */
export const gcpKms = {
  form: 'gcp:projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY',
  pattern:
    /^projects\/[a-z0-9:.-]{1,64}\/locations\/[a-z0-9-]{1,63}\/keyRings\/[A-Za-z0-9_-]{1,63}\/cryptoKeys\/[A-Za-z0-9_-]{1,63}$/,
  load: async () => (await import('./cloud-kms-key.ts')).cloudKmsKey,
} as const satisfies KeyServiceProvider<GoogleProviderSettings>;
