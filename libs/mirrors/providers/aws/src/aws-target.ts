import { type MirrorDefinition, type MirrorLayout, slashTemplateOf } from '@env-cli/mirroring';
import { InvalidOption, TargetError } from '@env-cli/outbox';
import {
  defaultTemplates,
  NameTemplate,
  objectPoliciesOf,
  type ObjectTarget,
  optionValuesOf,
  storedOptionsOf,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { type AwsStore, targetOptions } from './target-options.ts';

/** The parts of a definition that say where a mirror to AWS writes. */
export type AwsDefinition = TargetDefinition;

/** The account of a mirror, and the role for access to it. */
export interface AwsAccountAccess {
  /** 12 digits. */
  readonly account: string;
  readonly region: string;
  /** The ARN of the role to assume. Empty: the members use their own credentials. */
  readonly roleArn: string;
  /** The external ID that the role requires. Empty: none. */
  readonly externalId: string;
  /** The session name in CloudTrail. Empty: the name of the mirror. */
  readonly sessionName: string;
}

/** The target of a mirror to AWS. */
export interface AwsTarget extends AwsAccountAccess, ObjectTarget {
  readonly names: NameTemplate;
  /** The prefix of all names, with a `/` at its end. It can be empty for Secrets Manager. */
  readonly prefix: string;
  /** Empty: the default key of the account. */
  readonly kmsKeyId: string;
  /** All options by key. */
  readonly optionValues: Readonly<Record<string, string>>;
}

export function isAwsStore(provider: string): provider is AwsStore {
  return Object.hasOwn(targetOptions, provider);
}

/**
 * Creates a definition. `values` contains options by key; missing options have their defaults. Throws {@link TargetError}
 * (`refused`) for invalid options.
 */
export function awsDefinition(provider: AwsStore, layout: MirrorLayout, values: Readonly<Record<string, string>>): AwsDefinition {
  const prefix = prefixOf(provider, values['prefix'] ?? '');
  const given: Readonly<Record<string, string>> = { ...withAccount(values), prefix };
  const definition = {
    provider,
    targetKey: targetKeyOf(provider, given['account']!, given['region']!, prefix),
    options: storedOptionsOf(provider, targetOptions[provider], given),
    layout,
  };
  const { tier, downgrade } = awsTargetOf(definition).optionValues;
  if (tier === 'advanced' && downgrade === 'on') throw refused('--downgrade-tier contradicts the tier advanced: add --tier auto');
  return definition;
}

/** Adds the account of the role. Throws {@link TargetError} (`refused`) if the account or the region is unknown. */
export function withAccount(values: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const roleAccount = /^arn:[a-z-]+:iam::(\d{12}):/.exec(values['role_arn'] ?? '')?.[1];
  const account = values['account'] || (roleAccount ?? '');
  if (account === '') {
    throw new InvalidOption(
      'account',
      'the account is unknown: set its 12 digits in the mirror or as cloud.providers.aws.account_id. The command aws sts get-caller-identity shows them',
    );
  }
  if (roleAccount !== undefined && roleAccount !== account) {
    throw refused(`the role belongs to account ${roleAccount}, and the mirror to account ${account}`);
  }
  if ((values['region'] ?? '') === '') {
    throw new InvalidOption('region', 'the region is unknown: set it in the mirror or as cloud.providers.aws.region');
  }
  return { ...values, account };
}

/** The account in the options of a definition. */
export function accessOf(optionValues: Readonly<Record<string, string>>): AwsAccountAccess {
  return {
    account: optionValues['account']!,
    region: optionValues['region']!,
    roleArn: optionValues['role_arn']!,
    externalId: optionValues['external_id']!,
    sessionName: optionValues['session_name']!,
  };
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function awsTargetOf({ provider, options, layout }: Pick<MirrorDefinition, 'provider' | 'options' | 'layout'>): AwsTarget {
  if (!isAwsStore(provider)) throw refused(`${provider} is not an AWS provider`);
  const optionValues = optionValuesOf(provider, targetOptions[provider], options);
  const template = optionValues['name_template'] === '' ? defaultTemplates[layout] : optionValues['name_template']!;
  const { folder, rest } = slashTemplateOf({ provider, options }) ?? { folder: optionValues['prefix']!, rest: template };
  return {
    ...accessOf(optionValues),
    // A list of the whole store also shows the secrets that the mirror leaves alone.
    prefix: folder === '/' ? optionValues['prefix']! : folder,
    ...objectPoliciesOf(layout, optionValues),
    names: new NameTemplate(folder, rest, layout),
    kmsKeyId: optionValues['kms_key_id']!,
    optionValues,
  };
}

/** Normalises a prefix to whole path segments, so that no prefix is the start of another mirror's names. */
function prefixOf(provider: AwsStore, written: string): string {
  const folders = written.split('/').filter((part) => part !== '');
  const path = folders.length === 0 ? '' : `${folders.join('/')}/`;
  if (provider === 'aws-secrets-manager') return path;
  if (/^(aws|ssm)/i.test(path))
    throw new InvalidOption('prefix', `the prefix ${written} cannot be used: AWS reserves names that start with aws or ssm`);
  if (/[+=@]/.test(path)) throw new InvalidOption('prefix', `the prefix ${written} must consist of letters, digits and _.-/`);
  return `/${path}`;
}

function targetKeyOf(provider: AwsStore, account: string, region: string, prefix: string): string {
  const folders = prefix.split('/').filter((part) => part !== '');
  return [provider, account, region, ...folders].join('/');
}

function refused(message: string): TargetError {
  return new TargetError('refused', message);
}
