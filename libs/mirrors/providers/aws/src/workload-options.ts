import { matching, plainValuesOption, type TargetOption, workloadOptions } from '@env-cli/provider-common';

import { accountOptions } from './target-options.ts';

export const lambdaOptions: readonly TargetOption[] = [
  ...accountOptions,
  ...workloadOptions,
  plainValuesOption,
  {
    key: 'alias',
    property: 'alias',
    flag: '--alias <name>',
    text: 'alias of the function that callers use; after a successful change, the mirror publishes a version and moves the alias to it',
    default: '',
    defaultText: 'none',
    canUpdate: true,
    ...matching(/^((?!\d+$)[A-Za-z0-9_-]{1,128})?$/, '1 to 128 letters, digits and _-, and not only digits'),
  },
];

export const ecsOptions: readonly TargetOption[] = [
  ...accountOptions,
  ...workloadOptions,
  plainValuesOption,
  {
    key: 'cluster',
    property: 'cluster',
    flag: '--cluster <name>',
    text: 'name of the ECS cluster',
    default: 'default',
    ...matching(/^[A-Za-z0-9_-]{1,255}$/, '1 to 255 letters, digits and _-'),
  },
  {
    key: 'container',
    property: 'container',
    flag: '--container <name>',
    text: 'container that receives the variables, if a service has several',
    default: '',
    defaultText: 'the only container',
    canUpdate: true,
    ...matching(/^[A-Za-z0-9_-]{0,255}$/, 'at most 255 letters, digits and _-'),
  },
];
