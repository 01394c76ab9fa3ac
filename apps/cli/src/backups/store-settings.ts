import { existsSync } from 'node:fs';

import { bucketVariablePrefix, type StoreSettings } from '@env-cli/provider-registry';

type Variables = Readonly<Record<string, string | undefined>>;

/** The credentials of a member, for a command that acts in its place. */
export interface MemberCredentials {
  /** These variables have precedence over those of the command line. */
  readonly env?: Variables | undefined;
  /** The table `cloud.providers` of the configuration. */
  readonly providers?: unknown;
}

/** The default chains of the SDKs read only the variables of the process, so this function names the variables that have credentials. */
export function storeSettingsOf(own: Variables, { env: given = {}, providers }: MemberCredentials): StoreSettings {
  const env = { ...own, ...given };
  // A session token belongs to one access key.
  for (const prefix of ['', bucketVariablePrefix])
    if (given[`${prefix}AWS_ACCESS_KEY_ID`]) env[`${prefix}AWS_SESSION_TOKEN`] = given[`${prefix}AWS_SESSION_TOKEN`];
  const { aws = {}, azure = {}, gcp = {} } = (providers ?? {}) as Readonly<Record<string, Variables | undefined>>;
  const firstSet = (...choices: (string | undefined)[][]) =>
    choices.find(([id = '', secret = '']) => env[id] && env[secret]) ?? [];
  // As in the SDK, a profile has precedence over keys in the same environment.
  const usesProfile = Boolean(own['AWS_PROFILE']) && !given['AWS_ACCESS_KEY_ID'];
  const [accessKeyIdEnv = '', secretAccessKeyEnv = '', sessionTokenEnv = ''] = firstSet(
    [aws['access_key_id_env'], aws['secret_access_key_env'], aws['session_token_env']],
    usesProfile ? [] : ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'],
  );
  const [clientIdEnv = '', clientSecretEnv = ''] = firstSet(
    [azure['client_id_env'], azure['client_secret_env']],
    ['AZURE_CLIENT_ID', 'AZURE_CLIENT_SECRET'],
  );
  // The file of a member usually exists only on its machine.
  const bucketFile = `${bucketVariablePrefix}GOOGLE_APPLICATION_CREDENTIALS`;
  if (!existsSync(given[bucketFile] ?? '')) env[bucketFile] = own[bucketFile];
  const memberFile = [gcp['credentials_file'], given['GOOGLE_APPLICATION_CREDENTIALS']].find((file = '') => existsSync(file));
  return {
    aws: { region: aws['region'] ?? '', credentials: { accessKeyIdEnv, secretAccessKeyEnv, sessionTokenEnv, env } },
    azure: { tenantId: azure['tenant_id'] || env['AZURE_TENANT_ID'] || '', credentials: { clientIdEnv, clientSecretEnv, env } },
    google: { credentials: { credentialsFile: memberFile ?? own['GOOGLE_APPLICATION_CREDENTIALS'] ?? '', env } },
  };
}
