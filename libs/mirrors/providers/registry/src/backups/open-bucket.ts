import { loadS3Bucket } from '@env-cli/provider-aws';
import { loadBlobContainer } from '@env-cli/provider-azure';
import type { Bucket } from '@env-cli/provider-common';
import { loadStorageBucket } from '@env-cli/provider-google';
import { TargetError } from '@env-cli/outbox';

import type { ProviderSettings } from '../target-adapters.ts';
import type { StoreUrl } from './store-url.ts';

/** The settings that object stores share with mirrors, and the encryption of S3. */
export interface StoreSettings {
  readonly aws: ConstructorParameters<Awaited<ReturnType<typeof loadS3Bucket>>>[1];
  readonly azure: Pick<ProviderSettings['azure'], 'tenantId' | 'credentials'>;
  readonly google: Pick<ProviderSettings['google'], 'credentials'>;
}

/**
 * With this prefix, the variable of an SDK applies only to the object store. They are no options, so they cannot be flags, and
 * reach each program that gets the environment of a member.
 */
export const bucketVariablePrefix = 'ENV_CLI_BUCKET_';

type Variables = StoreSettings['aws']['credentials']['env'];

const openers: Readonly<Record<StoreUrl['scheme'], (url: StoreUrl, settings: StoreSettings) => Promise<Bucket>>> = {
  s3: async (url, { aws }) => {
    const own = ownPair(aws.credentials.env, 'AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY');
    const sessionTokenEnv = `${bucketVariablePrefix}AWS_SESSION_TOKEN`;
    const credentials = {
      ...aws.credentials,
      ...(own && { accessKeyIdEnv: own[0], secretAccessKeyEnv: own[1], sessionTokenEnv }),
    };
    return new (await loadS3Bucket())(url, { ...aws, credentials });
  },
  azblob: async (url, { azure }) => {
    const { env } = azure.credentials;
    const own = ownPair(env, 'AZURE_CLIENT_ID', 'AZURE_CLIENT_SECRET');
    const credentials = { ...azure.credentials, ...(own && { clientIdEnv: own[0], clientSecretEnv: own[1] }) };
    const tenantId = env[`${bucketVariablePrefix}AZURE_TENANT_ID`] || azure.tenantId || (own && env['AZURE_TENANT_ID']) || '';
    return new (await loadBlobContainer())(url, { tenantId, credentials });
  },
  gs: async (url, { google: { credentials } }) => {
    const credentialsFile =
      credentials.env[`${bucketVariablePrefix}GOOGLE_APPLICATION_CREDENTIALS`] || credentials.credentialsFile;
    return new (await loadStorageBucket())(url, { credentials: { ...credentials, credentialsFile } });
  },
};

/** Opens a bucket with its own credentials, or else with those of mirrors. Rejects with a `TargetError`. */
export function openBucket(url: StoreUrl, settings: StoreSettings): Promise<Bucket> {
  return openers[url.scheme](url, settings);
}

/** The names of the bucket's own variables. Null if both are unset. Half a pair must not select the identity of mirrors. */
function ownPair(env: Variables, id: string, secret: string): readonly [string, string] | null {
  const names = [bucketVariablePrefix + id, bucketVariablePrefix + secret] as const;
  const missing = names.filter((name) => !env[name]);
  if (missing.length === 1)
    throw new TargetError('refused', `${missing[0]} is not set. Set both ${names.join(' and ')}, or neither`);
  return missing.length === 0 ? names : null;
}
