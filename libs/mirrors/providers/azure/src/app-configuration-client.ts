import { AppConfigurationClient } from '@azure/app-configuration';
import type { PipelinePolicy } from '@azure/core-rest-pipeline';

import type { AppConfigurationTarget } from './app-configuration-target.ts';
import { credentialOf } from './credentials.ts';
import { clientOptionsOf } from './pipeline.ts';
import { RenewedClient } from './renewed-client.ts';
import type { AzureSettings } from './settings.ts';

/** The first version with the description of a key-value. A write replaces the whole key-value, so the mirror must see all of it. */
const apiVersion = '2026-04-01';
/** For the national clouds and the emulator of Microsoft, which get new versions late. */
const earlierApiVersion = '2023-11-01';

/** The SDK client of one mirror. */
export function configurationClientOf(
  { host, identity }: Pick<AppConfigurationTarget, 'host' | 'identity'>,
  settings: AzureSettings,
): RenewedClient<AppConfigurationClient> {
  return new RenewedClient((onRejected) => {
    const options = clientOptionsOf(settings, onRejected);
    return new AppConfigurationClient(`https://${host}`, credentialOf(identity, settings), {
      ...options,
      additionalPolicies: [{ policy: versionFallback(), position: 'perRetry' }, ...options.additionalPolicies],
      apiVersion,
    });
  });
}

/** A store rejects a version that it does not know with 400. The first successful response decides the version of all later requests. */
function versionFallback(): PipelinePolicy {
  let accepted: string | null = null;
  return {
    name: 'envCliApiVersion',
    sendRequest: async (request, next) => {
      const send = async (version: string) => {
        request.url = request.url.replace(/(?<=[?&]api-version=)[^&]*/, version);
        const response = await next(request);
        if (response.status < 300) accepted ??= version;
        return response;
      };
      if (accepted !== null) return send(accepted);
      const response = await send(apiVersion);
      return response.status === 400 ? send(earlierApiVersion) : response;
    },
  };
}
