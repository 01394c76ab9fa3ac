import type { ProviderSettings } from '../target-adapters.ts';

/** Accepts every folder, and has defaults for mirrors to AWS. */
export const testProviderSettings: ProviderSettings = {
  folderProblem: () => null,
  aws: {
    enabled: true,
    account: '123456789012',
    region: 'eu-west-1',
    ssmPrefix: '/env-cli/',
    secretsManagerPrefix: 'env-cli/',
    credentials: { accessKeyIdEnv: '', secretAccessKeyEnv: '', sessionTokenEnv: '', env: {} },
  },
  google: {
    enabled: true,
    project: 'test-project',
    secretManagerPrefix: 'env-cli-',
    credentials: { credentialsFile: '', env: {} },
  },
  azure: {
    enabled: true,
    vault: '',
    tenantId: '',
    subscriptionId: '',
    credentials: { clientIdEnv: '', clientSecretEnv: '', env: {} },
  },
  kubernetes: { enabled: true, env: {} },
  hashicorp: { enabled: true, env: {} },
  lists: { enabled: true, tokensDir: '/etc/env-cli/tokens', env: {} },
  docker: { enabled: true, env: {} },
};
