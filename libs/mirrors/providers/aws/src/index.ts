export type { AwsProviderSettings } from './adapter.ts';
export { type AwsDefinition, awsDefinition } from './aws-target.ts';
export type { AwsSettings } from './credentials.ts';
export { awsKms } from './key-service.ts';
export { awsEcs, awsLambda, awsSecretsManager, awsSsm } from './providers.ts';
export { loadS3Bucket } from './object-store.ts';
