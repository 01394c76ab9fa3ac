import { SecretsManager } from '@aws-sdk/client-secrets-manager';
import { SSM } from '@aws-sdk/client-ssm';

import { type AwsTestEndpoint, clientConfig } from './aws-stores.ts';

/** The clients of another program, for tests in packages that do not depend on the SDK. */
export function sdkClientsOf(place: AwsTestEndpoint): { readonly ssm: SSM; readonly secrets: SecretsManager } {
  return { ssm: new SSM(clientConfig(place)), secrets: new SecretsManager(clientConfig(place)) };
}
