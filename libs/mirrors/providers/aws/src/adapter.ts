import type { ProviderAdapter } from '@env-cli/provider-common';

import { openAwsTarget } from './aws-provider.ts';
import { awsDefinition } from './aws-target.ts';
import type { AwsSettings } from './credentials.ts';

/** The part of a member's configuration that mirrors to AWS use. */
export interface AwsProviderSettings {
  readonly aws: {
    /** Defaults for mirrors that do not name these options. Each may be empty: then the mirror must name the option. */
    readonly account: string;
    readonly region: string;
    readonly ssmPrefix: string;
    readonly secretsManagerPrefix: string;
    readonly credentials: AwsSettings;
  };
}

type AwsSection = AwsProviderSettings['aws'];

export const ssmAdapter: ProviderAdapter<AwsProviderSettings> = {
  definitionOf: ({ layout, values }, { aws }) =>
    awsDefinition('aws-ssm', layout, { ...withMemberAccount(values, aws), prefix: values['prefix'] || aws.ssmPrefix }),
  open: (definition, context, { aws }) => openAwsTarget(definition, context, aws.credentials),
};

export const secretsManagerAdapter: ProviderAdapter<AwsProviderSettings> = {
  definitionOf: ({ layout, values }, { aws }) =>
    awsDefinition('aws-secrets-manager', layout, {
      ...withMemberAccount(values, aws),
      prefix: values['prefix'] || aws.secretsManagerPrefix,
    }),
  open: (definition, context, { aws }) => openAwsTarget(definition, context, aws.credentials),
};

/** Adds the account and the region of the member to the options of a target that names none. */
export function withMemberAccount(values: Readonly<Record<string, string>>, aws: AwsSection): Record<string, string> {
  // The ARN of a role contains the account.
  const account = values['account'] || (values['role_arn'] ? '' : aws.account);
  return { ...values, account, region: values['region'] || aws.region };
}
