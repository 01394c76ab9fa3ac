import type { ProviderAdapter } from '@env-cli/provider-common';

import { type AwsProviderSettings, withMemberAccount } from './adapter.ts';
import { openAwsWorkloads } from './workload-provider.ts';
import { awsWorkloadDefinition } from './workload-target.ts';

export const lambdaAdapter: ProviderAdapter<AwsProviderSettings> = {
  definitionOf: ({ values }, { aws }) => awsWorkloadDefinition('aws-lambda', withMemberAccount(values, aws)),
  open: (definition, context, { aws }) => openAwsWorkloads('aws-lambda', definition, context, aws.credentials),
};

export const ecsAdapter: ProviderAdapter<AwsProviderSettings> = {
  definitionOf: ({ values }, { aws }) => awsWorkloadDefinition('aws-ecs', withMemberAccount(values, aws)),
  open: (definition, context, { aws }) => openAwsWorkloads('aws-ecs', definition, context, aws.credentials),
};
