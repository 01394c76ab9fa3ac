import { awsEcs, awsLambda, awsSecretsManager, awsSsm } from '@env-cli/provider-aws';
import { azureAppConfiguration, azureContainerInstances, azureFunctions, azureKeyVault } from '@env-cli/provider-azure';
import type { MirrorProvider } from '@env-cli/provider-common';
import { dockerSwarm } from '@env-cli/provider-docker';
import { file } from '@env-cli/provider-file';
import { gcpCloudRun, gcpFunctions, gcpParameterManager, gcpRuntimeConfig, gcpSecretManager } from '@env-cli/provider-google';
import { kubernetes } from '@env-cli/provider-kubernetes';
import { consulKv, nomadVariables } from '@env-cli/provider-hashicorp';
import type { MirrorTarget } from '@env-cli/wire';

/** One provider for each kind of target in the API, by the name of its field. */
export type MirrorProviders = Readonly<Record<Exclude<MirrorTarget['provider']['case'], 'generic' | undefined>, MirrorProvider>>;

/** The kinds of targets that have their own message in the API. New kinds have none: see docs/internals/add-a-target.md. */
export const mirrorProviders = {
  file,
  awsSsm,
  awsSecretsManager,
  awsLambda,
  awsEcs,
  azureKeyVault,
  azureAppConfiguration,
  azureContainerInstances,
  azureFunctions,
  gcpSecretManager,
  gcpParameterManager,
  kubernetes,
  consulKv,
  nomadVariables,
  gcpCloudRun,
  gcpFunctions,
  dockerSwarm,
  gcpRuntimeConfig,
} satisfies MirrorProviders;
