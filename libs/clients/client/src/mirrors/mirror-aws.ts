import type { TaggedObjectOptions } from './mirror-objects.ts';
import type { VisibleWorkloadOptions } from './mirror-workloads.ts';

/** The AWS account of a mirror, and the access to it. The cluster sets defaults for omitted options. */
export interface AwsAccountOptions {
  /** 12 digits. Defaults to the account of the role, and otherwise to the configuration of the member that handles the call. */
  readonly accountId?: string;
  /** Defaults to the region in the configuration of the member that handles the call. */
  readonly region?: string;
  /** The role to assume. Defaults to none: the mirror uses the credentials of the members. */
  readonly roleArn?: string;
  readonly externalId?: string;
  readonly sessionName?: string;
}

/** Options of mirrors to both AWS stores. The cluster sets defaults for omitted options. */
export interface AwsOptions extends AwsAccountOptions, TaggedObjectOptions {
  /** Defaults to the prefix in the configuration of the member that handles the call. */
  readonly prefix?: string;
  readonly kmsKeyId?: string;
}

/** Options of mirrors to Parameter Store. */
export interface AwsSsmOptions extends AwsOptions {
  /** Defaults to `auto`: standard up to 4,096 bytes, advanced above. */
  readonly tier?: 'auto' | 'standard' | 'advanced';
  /**
   * Deletes advanced parameters whose values fit the standard tier, and creates them again. Each is missing for 30 s or more. Defaults to false.
   */
  readonly downgradeTier?: boolean;
  /** Writes variables that are not secret as String parameters. Defaults to false. */
  readonly encryptSecretsOnly?: boolean;
  /** Whether the account has the setting "higher throughput". Defaults to false. */
  readonly highThroughput?: boolean;
}

/** Options of mirrors to Secrets Manager. */
export interface AwsSecretsManagerOptions extends AwsOptions {
  /** Days during which a deleted secret can be restored: 7 to 30. Defaults to 30. */
  readonly recoveryDays?: number;
  /**
   * Minimum average interval between writes of one secret, in milliseconds. After 20 writes without a delay, the mirror writes
   * the newest value once in this interval. 0 to 86,400,000 (24 hours); 0: no limit. Defaults to 600,000 (10 minutes), as AWS
   * recommends.
   */
  readonly writeIntervalMs?: number;
}

/** Options of mirrors to AWS Lambda. */
export interface AwsLambdaOptions extends AwsAccountOptions, VisibleWorkloadOptions {
  /** The alias that callers use. After a successful change, the mirror publishes a version and moves the alias to it. Defaults to none. */
  readonly alias?: string;
}

/** Options of mirrors to AWS ECS. */
export interface AwsEcsOptions extends AwsAccountOptions, VisibleWorkloadOptions {
  /** The name of the ECS cluster. Defaults to `default`. */
  readonly cluster?: string;
  /** The container that receives the variables. Required if the task definitions have several. */
  readonly container?: string;
}
