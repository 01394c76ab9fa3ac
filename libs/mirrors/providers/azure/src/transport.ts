import { createDefaultHttpClient, type HttpClient as SdkHttpClient, type ProxySettings } from '@azure/core-rest-pipeline';
import { HttpClient } from '@env-cli/http';

import type { AzureSettings } from './settings.ts';

/** Variables with the address of the service for managed identities, where that is not the usual metadata service. */
const identityVariables = ['IDENTITY_ENDPOINT', 'MSI_ENDPOINT', 'IMDS_ENDPOINT', 'AZURE_POD_IDENTITY_AUTHORITY_HOST'];

/** Options of all clients and credentials of the SDK. */
export interface Transport {
  readonly httpClient: SdkHttpClient;
  readonly proxyOptions: ProxySettings;
}

/** Sends requests with our rules for proxies. The SDK knows no ranges in `NO_PROXY`, and would send calls for managed identities to a proxy. */
export function transportOf({ env }: AzureSettings): Transport {
  const direct = identityVariables.flatMap((name) => URL.parse(env[name] ?? '')?.host ?? []);
  const http = new HttpClient({ env: { ...env, NO_PROXY: [env['NO_PROXY'] ?? '', ...direct].join(',') } });
  const sdk = createDefaultHttpClient();
  return {
    httpClient: {
      sendRequest: async (request) => sdk.sendRequest(Object.assign(request, { agent: http.agentFor(request.url) })),
    },
    // The agent above replaces this proxy. Without one, the SDK would parse the variables itself, and fail at an address without a scheme.
    proxyOptions: { host: 'http://unused.invalid', port: 80 },
  };
}
