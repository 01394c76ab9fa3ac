import { cloudAdapter, InvalidTarget } from '@env-cli/provider-common';
import { type AwsSecretsManagerTarget, AwsSecretsManagerTargetSchema, AwsSsmTargetSchema } from '@env-cli/wire';

import { openAwsTarget } from './aws-provider.ts';
import { awsDefinition } from './aws-target.ts';
import type { AwsSettings } from './credentials.ts';
import { targetOptions, writeIntervalMsMax } from './target-options.ts';

/** The part of a member's configuration that mirrors to AWS use. */
export interface AwsProviderSettings {
  readonly aws: {
    /** Whether mirrors to cloud stores can be created and are delivered to. */
    readonly enabled: boolean;
    /** Defaults for mirrors that do not name these options. Each may be empty: then the mirror must name the option. */
    readonly account: string;
    readonly region: string;
    readonly ssmPrefix: string;
    readonly secretsManagerPrefix: string;
    readonly credentials: AwsSettings;
  };
}

type AwsSection = AwsProviderSettings['aws'];

export const ssmAdapter = cloudAdapter({
  schema: AwsSsmTargetSchema,
  options: targetOptions['aws-ssm'],
  sectionOf,
  definitionOf: ({ layout, values }, aws) =>
    awsDefinition('aws-ssm', layout, { ...withMemberAccount(values, aws), prefix: values['prefix'] || aws.ssmPrefix }),
  open: (definition, context, { credentials }) => openAwsTarget(definition, context, credentials),
});

export const secretsManagerAdapter = cloudAdapter({
  schema: AwsSecretsManagerTargetSchema,
  options: targetOptions['aws-secrets-manager'],
  sectionOf,
  checkMessage: checkWriteInterval,
  definitionOf: ({ layout, values }, aws) =>
    awsDefinition('aws-secrets-manager', layout, {
      ...withMemberAccount(values, aws),
      prefix: values['prefix'] || aws.secretsManagerPrefix,
    }),
  open: (definition, context, { credentials }) => openAwsTarget(definition, context, credentials),
});

export function sectionOf({ aws }: AwsProviderSettings): AwsSection {
  return aws;
}

/** Adds the account and the region of the member to the options of a target that names none. */
export function withMemberAccount(values: Readonly<Record<string, string>>, aws: AwsSection): Record<string, string> {
  // The ARN of a role contains the account.
  const account = values['account'] || (values['role_arn'] ? '' : aws.account);
  return { ...values, account, region: values['region'] || aws.region };
}

function checkWriteInterval({ writeInterval }: AwsSecretsManagerTarget): void {
  const { seconds = 0n, nanos = 0 } = writeInterval ?? {};
  if (Number(seconds) * 1_000 + nanos / 1_000_000 > writeIntervalMsMax)
    throw new InvalidTarget('write_interval', 'must be at most 24 hours');
  if (seconds < 0n || nanos < 0 || nanos >= 1_000_000_000) {
    throw new InvalidTarget('write_interval', 'must be a duration of 0 or more');
  }
}
