import type { ProviderSettings } from '../target-adapters.ts';

/** Accepts every folder, and has defaults for mirrors to AWS. */
export const testProviderSettings: ProviderSettings = {
  isCloudEnabled: true,
  folderProblem: () => null,
  aws: {
    account: '123456789012',
    region: 'eu-west-1',
    ssmPrefix: '/env-cli/',
    secretsManagerPrefix: 'env-cli/',
    credentials: { accessKeyIdEnv: '', secretAccessKeyEnv: '', sessionTokenEnv: '', env: {} },
  },
  google: {
    project: 'test-project',
    secretManagerPrefix: 'env-cli-',
    credentials: { credentialsFile: '', env: {} },
  },
  azure: {
    vault: '',
    tenantId: '',
    subscriptionId: '',
    credentials: { clientIdEnv: '', clientSecretEnv: '', env: {} },
  },
  kubernetes: { env: {} },
  hashicorp: { env: {} },
  lists: { tokensDir: '/etc/env-cli/tokens', env: {} },
  docker: { env: {} },
};
