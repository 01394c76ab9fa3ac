import { cloudAdapter } from '@env-cli/provider-common';
import { AwsEcsTargetSchema, AwsLambdaTargetSchema } from '@env-cli/wire';

import { sectionOf, withMemberAccount } from './adapter.ts';
import { openAwsWorkloads } from './workload-provider.ts';
import { awsWorkloadDefinition, workloadProviders } from './workload-target.ts';

export const lambdaAdapter = cloudAdapter({
  schema: AwsLambdaTargetSchema,
  options: workloadProviders['aws-lambda'],
  sectionOf,
  definitionOf: ({ values }, aws) => awsWorkloadDefinition('aws-lambda', withMemberAccount(values, aws)),
  open: (definition, context, { credentials }) => openAwsWorkloads('aws-lambda', definition, context, credentials),
});

export const ecsAdapter = cloudAdapter({
  schema: AwsEcsTargetSchema,
  options: workloadProviders['aws-ecs'],
  sectionOf,
  definitionOf: ({ values }, aws) => awsWorkloadDefinition('aws-ecs', withMemberAccount(values, aws)),
  open: (definition, context, { credentials }) => openAwsWorkloads('aws-ecs', definition, context, credentials),
});
