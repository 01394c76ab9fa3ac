import { matching, oneOf, type TargetOption } from '@env-cli/provider-common';

export const memoryOptions: readonly TargetOption[] = [
  {
    key: 'store',
    property: 'store',
    flag: '--store <name>',
    text: 'name of the store',
    default: null,
    ...matching(/^[a-z]+$/, 'lower-case letters'),
  },
  {
    key: 'empty_values',
    property: 'emptyValues',
    flag: '--empty-values <policy>',
    text: 'what happens to empty values',
    default: 'refuse',
    canUpdate: true,
    ...oneOf('refuse', 'skip', 'replace'),
  },
];
