import { unreachable } from '@env-cli/support';
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampDate } from '@bufbuild/protobuf/wkt';
import {
  DeliveryState as WireState,
  DriftPolicy as WireDrift,
  FileFormat as WireFormat,
  MirrorSchema,
  type MirrorTarget as WireTarget,
  type MirrorTargetSchema,
  PlanAction as WireAction,
  StuckReason as WireStuckReason,
  WithdrawalPolicy as WireWithdrawal,
  type EnvironmentDelivery as WireDelivery,
  type Mirror as WireMirror,
  type PlanItem as WirePlanItem,
  type StuckMirror as WireStuckMirror,
} from '@env-cli/wire';

import {
  type AwsEcsOptions,
  type AwsLambdaOptions,
  type AwsSecretsManagerOptions,
  type AwsSsmOptions,
  ecsOf,
  lambdaOf,
  secretsManagerOf,
  ssmOf,
  wireEcs,
  wireLambda,
  wireSecretsManager,
  wireSsm,
} from './mirror-aws.ts';
import {
  type GcpCloudRunOptions,
  gcpCloudRunOf,
  type GcpFunctionsOptions,
  gcpFunctionsOf,
  type GcpParameterManagerOptions,
  type GcpRuntimeConfigOptions,
  gcpRuntimeConfigOf,
  type GcpSecretManagerOptions,
  gcpSecretManagerOf,
  googleOptionsOf,
  wireGcpCloudRun,
  wireGcpFunctions,
  wireGcpParameterManager,
  wireGcpRuntimeConfig,
  wireGcpSecretManager,
} from './mirror-google.ts';
import {
  appConfigurationOf,
  type AzureAppConfigurationOptions,
  type AzureContainerInstancesOptions,
  type AzureFunctionsOptions,
  type AzureKeyVaultOptions,
  containerInstancesOf,
  functionsOf,
  keyVaultOf,
  wireAppConfiguration,
  wireContainerInstances,
  wireFunctions,
  wireKeyVault,
} from './mirror-azure.ts';
import { type KubernetesOptions, kubernetesOf, wireKubernetes } from './mirror-kubernetes.ts';
import {
  type ConsulKvOptions,
  consulKvOf,
  type NomadVariablesOptions,
  nomadVariablesOf,
  wireConsulKv,
  wireNomadVariables,
} from './mirror-hashicorp.ts';
import { type DockerSwarmOptions, dockerSwarmOf, wireDockerSwarm } from './mirror-docker.ts';
import { numberOf } from '../encoding/numbers.ts';

/** What the mirror does with its keys when an environment no longer matches. */
export type WithdrawalPolicy = 'delete' | 'leave';

/** What the mirror does if another program changed a key that it owns. */
export type DriftPolicy = 'overwrite' | 'report' | 'import';

/**
 * File format: `dotenv` writes `NAME.env` for each environment, `json` writes `NAME.json`. `env-file` writes `NAME.env-file`
 * without quotes, for `docker run --env-file` and kubectl.
 */
export type FileFormat = 'dotenv' | 'json' | 'env-file';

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
  /** A target type that this client does not know. */
  | { readonly provider: 'unknown' };

/** The definition of a mirror. */
export interface MirrorDefinition {
  /** `[a-z0-9][a-z0-9._-]*`, at most 64 bytes. */
  readonly name: string;
  /** Only environments whose name starts with this prefix. Defaults to the empty string: all. */
  readonly prefix?: string;
  /** Only environments whose labels match. */
  readonly selector?: string;
  readonly target: MirrorTarget;
  /** Defaults to `delete`. */
  readonly withdrawal?: WithdrawalPolicy;
  /** Defaults to `overwrite`. */
  readonly drift?: DriftPolicy;
  /** Maximum share of the owned keys that one delivery can delete, in percent. 100 disables the limit. Defaults to 50. */
  readonly deleteBrakePercent?: number;
}

/** A mirror as the cluster stores it. */
export interface Mirror extends Required<MirrorDefinition> {
  readonly namespace: string;
  readonly createRevision: number;
  readonly modifyRevision: number;
  /** The mirror is being deleted: it selects no environments and disappears when its keys are removed. */
  readonly deleting: boolean;
  /** Deliveries are paused until `resume`. */
  readonly paused: boolean;
  /** Number of environments that the mirror still has to deliver or remove. */
  readonly pendingCount: number;
  /** Number of environments whose delivery failed permanently and has not succeeded since. */
  readonly failedCount: number;
  /** The client that defined the mirror last. The mirror has its rights. Empty if the mirror belongs to the cluster. */
  readonly owner: string;
  /** The right that the owner lacks. Until the owner has it, the mirror delivers nothing. Empty if no right is missing. */
  readonly missingRight: string;
}

/** The state of a delivery. */
export type DeliveryState =
  'pending' | 'synced' | 'unsynced' | 'blocked-by-policy' | 'source-error' | 'target-error' | 'internal-error' | 'unknown';

/** A filter for environments. `dead-letter`: the delivery failed permanently and waits for `retry` or another write. */
export type DeliveryFilter = Exclude<DeliveryState, 'unknown'> | 'dead-letter';

/** The delivery status of an environment. */
export interface EnvironmentDelivery {
  readonly environment: string;
  readonly state: DeliveryState;
  /** The revision at the target; 0 if there is none. */
  readonly deliveredRevision: number;
  /** The revision to deliver; 0 if there is none. */
  readonly pendingRevision: number;
  /** Why the environment is not synced. Never contains a value. */
  readonly error: string;
  /** What the target does with the delivered revision, such as the workloads that run it. Can be empty. */
  readonly note: string;
  /** Number of attempts to deliver the pending revision. */
  readonly attempts: number;
  /** Time of the next attempt; null if none is scheduled. */
  readonly nextAttemptTime: Date | null;
  /** The variables that the leader has checked. */
  readonly variables: readonly { readonly name: string; readonly state: DeliveryState; readonly error: string }[];
}

/** A mirror that cannot deliver without an operator. */
export interface StuckMirror {
  readonly mirror: string;
  /**
   * `dead-letter`: the delivery of `environment` failed permanently. Fix the cause in `error`, and call `mirrors.retry` or write
   * the environment again. `paused`: call `mirrors.resume`. `owner-lacks-right`: give the owner the right in `error`, or call
   * `mirrors.update` to become the owner. `unknown`: a reason that this client does not know.
   */
  readonly reason: 'dead-letter' | 'paused' | 'owner-lacks-right' | 'unknown';
  /** The first failed environment by name. If it is empty, `mirrors.status` lists the failed environments. */
  readonly environment: string;
  /** The delivery state of that environment; `unknown` if `environment` is empty. */
  readonly state: DeliveryState;
  /** The cause. Never contains a value. */
  readonly error: string;
}

/** What a delivery would do with a key at the target. */
export type PlanAction = 'create' | 'update' | 'unchanged' | 'adopt' | 'foreign-changed' | 'foreign' | 'orphan' | 'unknown';

export interface PlanItem {
  readonly environment: string;
  /** The key at the target. */
  readonly key: string;
  readonly action: PlanAction;
  /** Length of the new value in bytes. */
  readonly valueBytes: number;
  /** Why the key would not be written. */
  readonly note: string;
}

const wireDrifts = {
  overwrite: WireDrift.OVERWRITE,
  report: WireDrift.REPORT,
  import: WireDrift.IMPORT,
} as const satisfies Record<DriftPolicy, WireDrift>;

const driftNames: Readonly<Record<number, DriftPolicy>> = {
  [WireDrift.OVERWRITE]: 'overwrite',
  [WireDrift.REPORT]: 'report',
  [WireDrift.IMPORT]: 'import',
};

const stateNames: Readonly<Record<number, DeliveryState>> = {
  [WireState.PENDING]: 'pending',
  [WireState.SYNCED]: 'synced',
  [WireState.UNSYNCED]: 'unsynced',
  [WireState.BLOCKED_BY_POLICY]: 'blocked-by-policy',
  [WireState.SOURCE_ERROR]: 'source-error',
  [WireState.TARGET_ERROR]: 'target-error',
  [WireState.INTERNAL_ERROR]: 'internal-error',
};

const actionNames: Readonly<Record<number, PlanAction>> = {
  [WireAction.CREATE]: 'create',
  [WireAction.UPDATE]: 'update',
  [WireAction.UNCHANGED]: 'unchanged',
  [WireAction.ADOPT]: 'adopt',
  [WireAction.FOREIGN_CHANGED]: 'foreign-changed',
  [WireAction.FOREIGN]: 'foreign',
  [WireAction.ORPHAN]: 'orphan',
};

export function wireMirror(namespace: string, mirror: MirrorDefinition): WireMirror {
  const { name, prefix = '', selector = '', target, withdrawal = 'delete', drift = 'overwrite', deleteBrakePercent } = mirror;
  return create(MirrorSchema, {
    namespace,
    name,
    prefix,
    selector,
    target: { provider: wireTarget(target) },
    withdrawal: withdrawal === 'leave' ? WireWithdrawal.LEAVE : WireWithdrawal.DELETE,
    drift: wireDrifts[drift],
    ...(deleteBrakePercent === undefined ? {} : { deleteBrakePercent }),
  });
}

/** Converts a target for a request. */
export function wireTarget(target: MirrorTarget): NonNullable<MessageInitShape<typeof MirrorTargetSchema>['provider']> {
  switch (target.provider) {
    case 'file':
      return { case: 'file', value: { directory: target.directory, format: wireFormats[target.format] } };
    case 'aws-ssm':
      return { case: 'awsSsm', value: wireSsm(target) };
    case 'aws-secrets-manager':
      return { case: 'awsSecretsManager', value: wireSecretsManager(target) };
    case 'aws-lambda':
      return { case: 'awsLambda', value: wireLambda(target) };
    case 'aws-ecs':
      return { case: 'awsEcs', value: wireEcs(target) };
    case 'gcp-secret-manager':
      return { case: 'gcpSecretManager', value: wireGcpSecretManager(target) };
    case 'gcp-parameter-manager':
      return { case: 'gcpParameterManager', value: wireGcpParameterManager(target) };
    case 'azure-key-vault':
      return { case: 'azureKeyVault', value: wireKeyVault(target) };
    case 'azure-app-configuration':
      return { case: 'azureAppConfiguration', value: wireAppConfiguration(target) };
    case 'azure-container-instances':
      return { case: 'azureContainerInstances', value: wireContainerInstances(target) };
    case 'azure-functions':
      return { case: 'azureFunctions', value: wireFunctions(target) };
    case 'kubernetes':
      return { case: 'kubernetes', value: wireKubernetes(target) };
    case 'consul-kv':
      return { case: 'consulKv', value: wireConsulKv(target) };
    case 'nomad-variables':
      return { case: 'nomadVariables', value: wireNomadVariables(target) };
    case 'gcp-cloud-run':
      return { case: 'gcpCloudRun', value: wireGcpCloudRun(target) };
    case 'gcp-runtime-config':
      return { case: 'gcpRuntimeConfig', value: wireGcpRuntimeConfig(target) };
    case 'gcp-functions':
      return { case: 'gcpFunctions', value: wireGcpFunctions(target) };
    case 'docker-swarm':
      return { case: 'dockerSwarm', value: wireDockerSwarm(target) };
    case 'unknown':
      return { case: undefined };
    default:
      return unreachable(target);
  }
}

const wireFormats = {
  dotenv: WireFormat.DOTENV,
  json: WireFormat.JSON,
  'env-file': WireFormat.ENV_FILE,
} as const satisfies Record<FileFormat, WireFormat>;

function fileFormatOf(format: WireFormat): FileFormat {
  if (format === WireFormat.JSON) return 'json';
  return format === WireFormat.ENV_FILE ? 'env-file' : 'dotenv';
}

function targetOf(target: WireTarget | undefined): MirrorTarget {
  const provider = target?.provider;
  switch (provider?.case) {
    case 'file': {
      const { directory, format } = provider.value;
      return { provider: 'file', directory, format: fileFormatOf(format) };
    }
    case 'awsSsm':
      return { provider: 'aws-ssm', ...ssmOf(provider.value) };
    case 'awsSecretsManager':
      return { provider: 'aws-secrets-manager', ...secretsManagerOf(provider.value) };
    case 'awsLambda':
      return { provider: 'aws-lambda', ...lambdaOf(provider.value) };
    case 'awsEcs':
      return { provider: 'aws-ecs', ...ecsOf(provider.value) };
    case 'gcpSecretManager':
      return { provider: 'gcp-secret-manager', ...gcpSecretManagerOf(provider.value) };
    case 'gcpParameterManager':
      return { provider: 'gcp-parameter-manager', ...googleOptionsOf(provider.value) };
    case 'azureAppConfiguration':
      return { provider: 'azure-app-configuration', ...appConfigurationOf(provider.value) };
    case 'azureKeyVault':
      return { provider: 'azure-key-vault', ...keyVaultOf(provider.value) };
    case 'azureContainerInstances':
      return { provider: 'azure-container-instances', ...containerInstancesOf(provider.value) };
    case 'azureFunctions':
      return { provider: 'azure-functions', ...functionsOf(provider.value) };
    case 'kubernetes':
      return { provider: 'kubernetes', ...kubernetesOf(provider.value) };
    case 'consulKv':
      return { provider: 'consul-kv', ...consulKvOf(provider.value) };
    case 'nomadVariables':
      return { provider: 'nomad-variables', ...nomadVariablesOf(provider.value) };
    case 'gcpCloudRun':
      return { provider: 'gcp-cloud-run', ...gcpCloudRunOf(provider.value) };
    case 'gcpRuntimeConfig':
      return { provider: 'gcp-runtime-config', ...gcpRuntimeConfigOf(provider.value) };
    case 'gcpFunctions':
      return { provider: 'gcp-functions', ...gcpFunctionsOf(provider.value) };
    case 'dockerSwarm':
      return { provider: 'docker-swarm', ...dockerSwarmOf(provider.value) };
    case undefined:
      return { provider: 'unknown' };
    default:
      return unreachable(provider);
  }
}

export function mirrorOf(mirror: WireMirror): Mirror {
  return {
    namespace: mirror.namespace,
    name: mirror.name,
    prefix: mirror.prefix,
    selector: mirror.selector,
    target: targetOf(mirror.target),
    withdrawal: mirror.withdrawal === WireWithdrawal.LEAVE ? 'leave' : 'delete',
    drift: driftNames[mirror.drift] ?? 'overwrite',
    deleteBrakePercent: mirror.deleteBrakePercent ?? 50,
    createRevision: numberOf(mirror.createRevision),
    modifyRevision: numberOf(mirror.modifyRevision),
    deleting: mirror.deleting,
    paused: mirror.paused,
    pendingCount: numberOf(mirror.pendingCount),
    failedCount: numberOf(mirror.failedCount),
    owner: mirror.owner,
    missingRight: mirror.missingRight,
  };
}

/** Converts a filter to the fields of a request. */
export function wireStatesOf(states: readonly DeliveryFilter[]): { readonly states: WireState[]; readonly deadLetters: boolean } {
  const wanted = Object.keys(stateNames)
    .map(Number)
    .filter((state): state is WireState => states.some((each) => each === stateNames[state]));
  return { states: wanted, deadLetters: states.includes('dead-letter') };
}

/** Whether an environment matches the filter. An empty filter matches all environments. */
export function isInStates(delivery: EnvironmentDelivery, states: readonly DeliveryFilter[]): boolean {
  const { state } = delivery;
  return states.length === 0 || states.some((wanted) => (wanted === 'dead-letter' ? isDeadLetter(delivery) : wanted === state));
}

/** Whether the delivery failed permanently: the revision is not delivered, and no attempt is scheduled. */
export function isDeadLetter({ state, pendingRevision, nextAttemptTime }: EnvironmentDelivery): boolean {
  return pendingRevision > 0 && nextAttemptTime === null && state !== 'pending' && state !== 'synced';
}

export function deliveryOf(delivery: WireDelivery): EnvironmentDelivery {
  return {
    environment: delivery.environment,
    state: stateNames[delivery.state] ?? 'unknown',
    deliveredRevision: numberOf(delivery.deliveredRevision),
    pendingRevision: numberOf(delivery.pendingRevision),
    error: delivery.error,
    note: delivery.note,
    attempts: delivery.attempts,
    nextAttemptTime: delivery.nextAttemptTime === undefined ? null : timestampDate(delivery.nextAttemptTime),
    variables: delivery.variables.map(({ name, state, error }) => ({ name, state: stateNames[state] ?? 'unknown', error })),
  };
}

const stuckReasons: Readonly<Record<number, StuckMirror['reason']>> = {
  [WireStuckReason.DEAD_LETTER]: 'dead-letter',
  [WireStuckReason.PAUSED]: 'paused',
  [WireStuckReason.OWNER_LACKS_RIGHT]: 'owner-lacks-right',
};

export function stuckMirrorOf({ mirror, reason, environment, state, error }: WireStuckMirror): StuckMirror {
  return { mirror, reason: stuckReasons[reason] ?? 'unknown', environment, state: stateNames[state] ?? 'unknown', error };
}

export function planItemOf(item: WirePlanItem): PlanItem {
  return {
    environment: item.environment,
    key: item.key,
    action: actionNames[item.action] ?? 'unknown',
    valueBytes: numberOf(item.valueBytes),
    note: item.note,
  };
}
