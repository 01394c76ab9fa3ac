import {
  AzureCliCredential,
  ClientSecretCredential,
  DefaultAzureCredential,
  EnvironmentCredential,
  ManagedIdentityCredential,
  type TokenCredential,
  WorkloadIdentityCredential,
} from '@azure/identity';
import { TargetError } from '@env-cli/outbox';

import type { AzureIdentityOptions } from './identity.ts';
import type { AzureSettings } from './settings.ts';
import { transportOf } from './transport.ts';

/** The credentials of one mirror. They keep their tokens and renew them before they expire. Throws {@link TargetError}. */
export function credentialOf(identity: AzureIdentityOptions, settings: AzureSettings): TokenCredential {
  try {
    return openCredential(identity, settings);
  } catch (error) {
    if (error instanceof TargetError) throw error;
    const problem = `the credential ${identity.credential} cannot be used: check the environment variables of the member that start with AZURE_`;
    throw new TargetError('unavailable', problem);
  }
}

function openCredential(identity: AzureIdentityOptions, settings: AzureSettings): TokenCredential {
  const { tenantId, clientId, subscriptionId } = identity;
  const tenant = tenantId === '' ? {} : { tenantId };
  const transport = transportOf(settings);
  const options = { ...transport, ...authorityOf(settings), ...tenant };
  switch (identity.credential) {
    case 'environment':
      return new EnvironmentCredential(options);
    case 'workload-identity':
      return new WorkloadIdentityCredential({ ...options, ...(clientId === '' ? {} : { clientId }) });
    case 'managed-identity':
      return new ManagedIdentityCredential({ ...transport, ...(clientId === '' ? {} : { clientId }) });
    case 'azure-cli':
      return new AzureCliCredential({ ...tenant, ...(subscriptionId === '' ? {} : { subscription: subscriptionId }) });
    default:
      return (
        configuredCredential(tenantId, settings) ??
        new DefaultAzureCredential({
          ...options,
          ...(clientId === '' ? {} : { managedIdentityClientId: clientId, workloadIdentityClientId: clientId }),
        })
      );
  }
}

/** The client secret that the configuration names; null if it names none. */
function configuredCredential(tenantId: string, settings: AzureSettings): TokenCredential | null {
  const { clientIdEnv, clientSecretEnv, env } = settings;
  if (clientIdEnv === '' && clientSecretEnv === '') return null;
  const missing = [clientIdEnv, clientSecretEnv].find((name) => (env[name] ?? '') === '');
  if (missing !== undefined) {
    const problem = `the environment variable ${missing}, which the configuration names for Azure credentials, is not set: set it and restart the member`;
    throw new TargetError('unavailable', problem);
  }
  if (tenantId === '') {
    throw new TargetError(
      'refused',
      'the tenant of the client secret is unknown: set it in the mirror or as cloud.providers.azure.tenant_id',
    );
  }
  const retryOptions = { maxRetries: 0 };
  return new ClientSecretCredential(tenantId, env[clientIdEnv]!, env[clientSecretEnv]!, {
    ...transportOf(settings),
    ...authorityOf(settings),
    retryOptions,
  });
}

/** The authorities of Microsoft, which the SDK can verify. */
const knownAuthority = /^https:\/\/login\.(microsoftonline\.(com|us)|chinacloudapi\.cn|partner\.microsoftonline\.cn)\/?$/;

/** Another authority, for example of Azure Stack. Microsoft does not know it, so the SDK must not ask Microsoft about it. */
function authorityOf({ env }: AzureSettings): { authorityHost?: string; disableInstanceDiscovery?: boolean } {
  const authorityHost = env['AZURE_AUTHORITY_HOST'] ?? '';
  if (authorityHost === '') return {};
  return { authorityHost, disableInstanceDiscovery: !knownAuthority.test(authorityHost) };
}
