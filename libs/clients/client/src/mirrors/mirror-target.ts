import type { AwsEcsOptions, AwsLambdaOptions, AwsSecretsManagerOptions, AwsSsmOptions } from './mirror-aws.ts';
import type {
  AzureAppConfigurationOptions,
  AzureContainerInstancesOptions,
  AzureFunctionsOptions,
  AzureKeyVaultOptions,
} from './mirror-azure.ts';
import type { DockerSwarmOptions } from './mirror-docker.ts';
import type {
  GcpCloudRunOptions,
  GcpFunctionsOptions,
  GcpParameterManagerOptions,
  GcpRuntimeConfigOptions,
  GcpSecretManagerOptions,
} from './mirror-google.ts';
import type { ConsulKvOptions, NomadVariablesOptions } from './mirror-hashicorp.ts';
import type { KubernetesOptions } from './mirror-kubernetes.ts';

/**
 * File format: `dotenv` writes `NAME.env` for each environment, `json` writes `NAME.json`. `env-file` writes `NAME.env-file`
 * without quotes, for `docker run --env-file` and kubectl.
 */
export type FileFormat = 'dotenv' | 'json' | 'env-file';

/**
 * A target of any kind that `mirrors.kinds` describes. A response has this form only for kinds without a type of their own, and omits
 * defaults.
 */
export interface GenericTarget {
  readonly provider: 'generic';
  /** Such as `github-actions`. */
  readonly kind: string;
  /** The options by name. A missing or empty option has its default, also in an update. */
  readonly options: Readonly<Record<string, string>>;
}

/** The target of a mirror. */
export type MirrorTarget =
  /** A directory on the machine of the leader, as an absolute path. */
  | { readonly provider: 'file'; readonly directory: string; readonly format: FileFormat }
  /** Parameters of AWS Systems Manager Parameter Store. */
  | ({ readonly provider: 'aws-ssm' } & AwsSsmOptions)
  /** Secrets of AWS Secrets Manager. */
  | ({ readonly provider: 'aws-secrets-manager' } & AwsSecretsManagerOptions)
  /** Environment variables of AWS Lambda. */
  | ({ readonly provider: 'aws-lambda' } & AwsLambdaOptions)
  /** Environment variables of AWS ECS. */
  | ({ readonly provider: 'aws-ecs' } & AwsEcsOptions)
  /** Secrets of Google Secret Manager. */
  | ({ readonly provider: 'gcp-secret-manager' } & GcpSecretManagerOptions)
  /** Parameters of Google Parameter Manager. */
  | ({ readonly provider: 'gcp-parameter-manager' } & GcpParameterManagerOptions)
  /** Secrets of Azure Key Vault. */
  | ({ readonly provider: 'azure-key-vault' } & AzureKeyVaultOptions)
  /** Key-values of Azure App Configuration. */
  | ({ readonly provider: 'azure-app-configuration' } & AzureAppConfigurationOptions)
  /** Environment variables of containers in Azure Container Instances. */
  | ({ readonly provider: 'azure-container-instances' } & AzureContainerInstancesOptions)
  /** Application settings of App Service apps, which include function apps. */
  | ({ readonly provider: 'azure-functions' } & AzureFunctionsOptions)
  /** Secrets or ConfigMaps of Kubernetes, one for each environment. */
  | ({ readonly provider: 'kubernetes' } & KubernetesOptions)
  /** Keys of Consul. */
  | ({ readonly provider: 'consul-kv' } & ConsulKvOptions)
  /** Variables of Nomad, one for each environment. */
  | ({ readonly provider: 'nomad-variables' } & NomadVariablesOptions)
  /** Services of Cloud Run, whose new revisions have the variables. */
  | ({ readonly provider: 'gcp-cloud-run' } & GcpCloudRunOptions)
  /** Configs of Runtime Config. Google shuts this store down after 31 March 2027. */
  | ({ readonly provider: 'gcp-runtime-config' } & GcpRuntimeConfigOptions)
  /** Functions of the second generation of Cloud Functions. */
  | ({ readonly provider: 'gcp-functions' } & GcpFunctionsOptions)
  /** Secrets or configs of Docker Swarm. */
  | ({ readonly provider: 'docker-swarm' } & DockerSwarmOptions)
  | GenericTarget
  /** A target type that this client does not know. */
  | { readonly provider: 'unknown' };
