import type { KindSite } from '@env-cli/wire';

/** The kinds of version 0.7.0, whose members do not describe them. The list never grows. */
export const earlierKinds: readonly KindSite[] = [
  kind('file', 'Local', 'Files', 'directory'),
  kind('aws-ssm', 'AWS', 'Parameter Store', 'account_id', 'region'),
  kind('aws-secrets-manager', 'AWS', 'Secrets Manager', 'account_id', 'region'),
  kind('aws-ecs', 'AWS', 'ECS', 'account_id', 'region'),
  kind('aws-lambda', 'AWS', 'Lambda', 'account_id', 'region'),
  kind('azure-key-vault', 'Azure', 'Key Vault', 'vault'),
  kind('azure-app-configuration', 'Azure', 'App Configuration', 'store'),
  kind('azure-container-instances', 'Azure', 'Container Instances', 'resource_group'),
  kind('azure-functions', 'Azure', 'App Service', 'resource_group'),
  kind('gcp-secret-manager', 'Google', 'Secret Manager', 'project_id', 'location'),
  kind('gcp-parameter-manager', 'Google', 'Parameter Manager', 'project_id', 'location'),
  kind('gcp-runtime-config', 'Google', 'Runtime Config', 'project_id'),
  kind('gcp-cloud-run', 'Google', 'Cloud Run', 'project_id', 'location'),
  kind('gcp-functions', 'Google', 'Cloud Functions', 'project_id', 'location'),
  kind('kubernetes', 'Kubernetes', 'Namespace', 'context', 'kubernetes_namespace'),
  kind('consul-kv', 'HashiCorp', 'Consul', 'server', 'datacenter'),
  kind('nomad-variables', 'HashiCorp', 'Nomad', 'server', 'region'),
  kind('docker-swarm', 'Docker', 'Swarm', 'server'),
];

function kind(name: string, vendor: string, service: string, account: string, regionOption = ''): KindSite {
  const options = [{ name: account, concealed: account === 'account_id' || account === 'project_id' }];
  return { name, vendor, service, accountOptions: [account], regionOption, options };
}
