import {
  matching,
  objectOptions,
  oneOf,
  type TagRules,
  tagsOption,
  type TargetOption,
  targetPrefixOption,
} from '@env-cli/provider-common';

/** The names of regions, such as eu-west-1. */
export const regionNames = /^(?=.{1,63}$)[a-z]+(-[a-z0-9]+)+-\d+$/;

/** The options of every mirror to AWS: the account, and the access to it. */
export const accountOptions: readonly TargetOption[] = [
  {
    key: 'account',
    property: 'accountId',
    isConcealed: true,
    flag: '--account <digits>',
    text: 'AWS account ID; derived from --role-arn if that is given',
    default: null,
    defaultText: '`account_id` of the configuration',
    ...matching(/^\d{12}$/, 'the 12 digits of an AWS account'),
  },
  {
    key: 'region',
    property: 'region',
    flag: '--region <region>',
    text: 'AWS region',
    default: null,
    defaultText: '`region` of the configuration',
    ...matching(regionNames, 'the name of a region, such as eu-west-1'),
  },
  {
    key: 'role_arn',
    property: 'roleArn',
    isConcealed: true,
    flag: '--role-arn <arn>',
    text: 'ARN of the AWS role that the members assume',
    canUpdate: true,
    default: '',
    defaultText: 'none',
    ...matching(
      /^(arn:aws[a-z-]*:iam::\d{12}:role\/[A-Za-z0-9_+=,.@/-]{1,512})?$/,
      'the ARN of a role, such as arn:aws:iam::123456789012:role/env-cli',
    ),
  },
  {
    key: 'external_id',
    property: 'externalId',
    isConcealed: true,
    flag: '--external-id <id>',
    text: 'external ID that the trust policy of the AWS role requires',
    canUpdate: true,
    default: '',
    defaultText: 'none',
    ...matching(/^([A-Za-z0-9_+=,.@:/-]{2,1224})?$/, '2 to 1,224 letters, digits and _+=,.@:/-'),
  },
  {
    key: 'session_name',
    property: 'sessionName',
    isConcealed: true,
    flag: '--session-name <name>',
    text: 'session name of the mirror in AWS CloudTrail',
    canUpdate: true,
    default: '',
    defaultText: '`env-cli-` and the mirror',
    ...matching(/^([A-Za-z0-9_+=,.@-]{2,64})?$/, '2 to 64 letters, digits and _+=,.@-'),
  },
];

/** An object has at most 50 tags, and AWS reserves the prefix `aws:` (API references, "Tag"). */
export const tagRules: TagRules = {
  pair: /^(?!aws:)[\p{L}\p{N} _.:/+@-]{1,128}=[\p{L}\p{N} _.:/=+@-]{0,256}$/iu,
  characters: 'letters, digits, spaces and _.:/+@- without the prefix aws:',
  countMax: 40,
};

/** Options of both stores. */
const common: readonly TargetOption[] = [
  ...accountOptions,
  {
    ...targetPrefixOption,
    defaultText: '`/env-cli/` or `env-cli/`',
    ...matching(/^[A-Za-z0-9_.+=@/-]{0,512}$/, 'a prefix of names'),
  },
  ...objectOptions,
  tagsOption(tagRules),
  {
    key: 'kms_key_id',
    property: 'kmsKeyId',
    isConcealed: true,
    flag: '--kms-key-id <key>',
    text: 'ID, ARN or alias of the KMS key that encrypts the values',
    canUpdate: true,
    default: '',
    defaultText: 'the default key of the account',
    ...matching(/^([A-Za-z0-9:/_-]{1,2048})?$/, 'the id, ARN or alias of a KMS key'),
  },
];

const ssm: readonly TargetOption[] = [
  ...common,
  {
    key: 'tier',
    property: 'tier',
    flag: '--tier <tier>',
    text: 'tier of the parameters; auto uses the advanced tier above 4,096 bytes',
    canUpdate: true,
    default: 'auto',
    ...oneOf('auto', 'standard', 'advanced'),
  },
  {
    key: 'downgrade',
    property: 'downgradeTier',
    flag: '--downgrade-tier',
    text: 'delete advanced parameters whose values fit the standard tier, and create them again; each is missing for 30 s or more',
    canUpdate: true,
    default: 'off',
    defaultText: 'off',
    ...oneOf('off', 'on'),
  },
  {
    key: 'encryption',
    property: 'encryptSecretsOnly',
    flag: '--encrypt-secrets-only',
    text: 'write variables that are not secrets as String parameters instead of SecureString',
    canUpdate: true,
    default: 'all',
    defaultText: 'off',
    ...oneOf('all', 'secrets'),
  },
  {
    key: 'throughput',
    property: 'highThroughput',
    flag: '--high-throughput',
    text: 'make 10 writes per second instead of 3; requires the setting "higher throughput" of the AWS account',
    canUpdate: true,
    default: 'default',
    defaultText: 'off',
    ...oneOf('default', 'high'),
  },
];

/** The longest interval between two writes of a secret in the long run: 24 hours. */
const writeIntervalMsMax = 86_400_000;

const secretsManager: readonly TargetOption[] = [
  ...common,
  {
    key: 'recovery_days',
    property: 'recoveryDays',
    flag: '--recovery-days <days>',
    text: 'number of days in which AWS can restore a deleted secret, from 7 to 30',
    canUpdate: true,
    default: '30',
    argument: 'integer',
    isValid: (value) => /^\d{1,2}$/.test(value) && Number(value) >= 7 && Number(value) <= 30,
    allowed: '7 to 30',
  },
  {
    key: 'write_interval_ms',
    property: 'writeIntervalMs',
    flag: '--write-interval <duration>',
    text: 'average time between two writes of a secret, at most 24h; 0s writes every change',
    default: '600000',
    defaultText: '`10m`',
    argument: 'duration',
    canUpdate: true,
    isValid: (value) => /^\d{1,8}$/.test(value) && Number(value) <= writeIntervalMsMax,
    allowed: 'a duration of at most 24 hours, such as 90s, 10m or 24h',
  },
];

/** The options of each store. */
export const targetOptions = { 'aws-ssm': ssm, 'aws-secrets-manager': secretsManager } as const;

/** A store of AWS, as definitions name it. */
export type AwsStore = keyof typeof targetOptions;
