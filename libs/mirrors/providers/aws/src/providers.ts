import type { MirrorProvider } from '@env-cli/provider-common';

import { advancedBytesMax, secretBytesMax } from './preflight.ts';
import { regionNames, targetOptions } from './target-options.ts';
import { ecsOptions, lambdaOptions } from './workload-options.ts';

const describe: MirrorProvider['describe'] = ({ provider, accountId, region, prefix, layout }) =>
  `${provider}:${accountId}/${region}:${prefix} (${layout})`;

/** Parameters of AWS Systems Manager Parameter Store. */
export const awsSsm = {
  name: 'aws-ssm',
  flag: '--aws-ssm',
  text: 'write parameters to AWS Systems Manager Parameter Store',
  site: { vendor: 'AWS', service: 'Parameter Store', account: ['accountId'], region: 'region' },
  options: targetOptions['aws-ssm'],
  store: {
    features: ['secrets', 'versions'],
    valueBytesMax: advancedBytesMax,
    totalBytesMax: null,
    acceptsEmptyValues: false,
    regionNames,
  },
  describe,
  load: async () => (await import('./adapter.ts')).ssmAdapter,
} as const satisfies MirrorProvider;

/** Secrets of AWS Secrets Manager. */
export const awsSecretsManager = {
  name: 'aws-secrets-manager',
  flag: '--aws-secrets-manager',
  text: 'write secrets to AWS Secrets Manager',
  site: { vendor: 'AWS', service: 'Secrets Manager', account: ['accountId'], region: 'region' },
  options: targetOptions['aws-secrets-manager'],
  store: {
    features: ['secrets', 'versions', 'undelete'],
    valueBytesMax: secretBytesMax,
    totalBytesMax: null,
    acceptsEmptyValues: false,
    regionNames,
  },
  describe,
  load: async () => (await import('./adapter.ts')).secretsManagerAdapter,
} as const satisfies MirrorProvider;

/** Environment variables of AWS Lambda. */
export const awsLambda = {
  name: 'aws-lambda',
  flag: '--aws-lambda',
  text: 'set the environment variables of functions in AWS Lambda',
  site: { vendor: 'AWS', service: 'Lambda', account: ['accountId'], region: 'region' },
  options: lambdaOptions,
  store: null,
  describe: ({ provider, accountId, region, nameTemplate, alias }) =>
    `${provider}:${accountId}/${region}:${nameTemplate}${alias === '' ? '' : `:${alias}`}`,
  load: async () => (await import('./workload-adapter.ts')).lambdaAdapter,
} as const satisfies MirrorProvider;

/** Environment variables of AWS ECS. */
export const awsEcs = {
  name: 'aws-ecs',
  flag: '--aws-ecs',
  text: 'set the environment variables of services in AWS ECS',
  site: { vendor: 'AWS', service: 'ECS', account: ['accountId'], region: 'region' },
  options: ecsOptions,
  store: null,
  describe: ({ provider, accountId, region, cluster, nameTemplate, container }) =>
    `${provider}:${accountId}/${region}/${cluster}:${nameTemplate}${container === '' ? '' : `:${container}`}`,
  load: async () => (await import('./workload-adapter.ts')).ecsAdapter,
} as const satisfies MirrorProvider;
