import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { SSMClient } from '@aws-sdk/client-ssm';

import type { AwsAccountAccess } from './aws-target.ts';
import type { AwsSettings } from './credentials.ts';
import { AwsSession } from './session.ts';

/** The SDK clients of a mirror to a store. */
export interface AwsClients {
  readonly ssm: SSMClient;
  readonly secretsManager: SecretsManagerClient;
  close(): void;
}

export function clientsOf(access: AwsAccountAccess, mirror: string, settings: AwsSettings): AwsClients {
  const session = new AwsSession(access, mirror, settings);
  return {
    ssm: session.client(SSMClient),
    secretsManager: session.client(SecretsManagerClient),
    close: () => session.close(),
  };
}
