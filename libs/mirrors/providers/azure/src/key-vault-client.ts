import { SecretClient } from '@azure/keyvault-secrets';

import { credentialOf } from './credentials.ts';
import type { KeyVaultTarget } from './key-vault-target.ts';
import { clientOptionsOf } from './pipeline.ts';
import { RenewedClient } from './renewed-client.ts';
import { type AzureSettings, usesEmulator } from './settings.ts';

/** The SDK would use its newest version, which the national clouds and emulators get late. */
const serviceVersion = '7.5';

/** The SDK client of one mirror. */
export function secretClientOf({ host, identity }: KeyVaultTarget, settings: AzureSettings): RenewedClient<SecretClient> {
  return new RenewedClient(
    (onRejected) =>
      new SecretClient(`https://${host}`, credentialOf(identity, settings), {
        ...clientOptionsOf(settings, onRejected),
        serviceVersion,
        // Emulators request tokens for their own address.
        disableChallengeResourceVerification: usesEmulator(settings),
      }),
  );
}
