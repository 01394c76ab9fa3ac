import { AppConfigurationClient } from '@azure/app-configuration';

import type { AppConfigurationTarget } from './app-configuration-target.ts';
import { credentialOf } from './credentials.ts';
import { clientOptionsOf } from './pipeline.ts';
import { RenewedClient } from './renewed-client.ts';
import type { AzureSettings } from './settings.ts';

/** The SDK would use its newest version, which the national clouds and the emulator of Microsoft get late. */
const apiVersion = '2023-11-01';

/** The SDK client of one mirror. */
export function configurationClientOf(
  { host, identity }: Pick<AppConfigurationTarget, 'host' | 'identity'>,
  settings: AzureSettings,
): RenewedClient<AppConfigurationClient> {
  return new RenewedClient(
    (onRejected) =>
      new AppConfigurationClient(`https://${host}`, credentialOf(identity, settings), {
        ...clientOptionsOf(settings, onRejected),
        apiVersion,
      }),
  );
}
