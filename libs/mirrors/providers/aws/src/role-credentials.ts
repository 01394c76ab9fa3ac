import { AssumeRoleCommand, STSClient, type STSClientConfig } from '@aws-sdk/client-sts';
import { TargetError } from '@env-cli/outbox';

import type { AwsAccountAccess } from './aws-target.ts';
import type { AccountCredentials, CredentialSource } from './credentials.ts';
import { unreadableResponse } from './failure.ts';
import { CachedCredentials } from './cached-credentials.ts';
import { renewRejected } from './renew-rejected.ts';

/** Lifetime of role credentials in seconds. AWS allows this value for every role. */
const roleSeconds = 3_600;

/** Credentials of a role. Its ARN contains the account of the mirror. */
export function roleCredentials(
  access: AwsAccountAccess,
  mirror: string,
  own: CredentialSource,
  config: STSClientConfig,
): AccountCredentials {
  const cachedCredentials = new CachedCredentials('reading the credentials', own);
  const sts = new STSClient({ ...config, credentials: cachedCredentials.provider });
  sts.middlewareStack.add(renewRejected(cachedCredentials), { step: 'initialize' });
  const command = new AssumeRoleCommand({
    RoleArn: access.roleArn,
    RoleSessionName: access.sessionName === '' ? sessionNameOf(mirror) : access.sessionName,
    DurationSeconds: roleSeconds,
    ...(access.externalId === '' ? {} : { ExternalId: access.externalId }),
  });
  const doing = `assuming ${access.roleArn}`;
  return {
    doing,
    source: async (_options, abortSignal) => {
      const { Credentials: found } = await sts.send(command, { abortSignal });
      if (found?.AccessKeyId === undefined || found.SecretAccessKey === undefined || found.SessionToken === undefined) {
        throw new TargetError('connection-lost', `${doing}: ${unreadableResponse}`);
      }
      return {
        accessKeyId: found.AccessKeyId,
        secretAccessKey: found.SecretAccessKey,
        sessionToken: found.SessionToken,
        ...(found.Expiration === undefined ? {} : { expiration: found.Expiration }),
      };
    },
    close: () => sts.destroy(),
  };
}

/** The session name in CloudTrail: `env-cli-default.secrets` for the mirror `default/secrets`. */
function sessionNameOf(mirror: string): string {
  return `env-cli-${mirror.replaceAll(/[^A-Za-z0-9_+=,.@-]/g, '.')}`.slice(0, 64);
}
