import type { MirrorLayout } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';

import type { ObjectTarget } from './rendering.ts';
import { matching, oneOf, type TargetOption } from './target-option.ts';

/** The options of every store that holds an object for each variable or environment. */
export const objectOptions: readonly TargetOption[] = [
  {
    key: null,
    property: 'layout',
    flag: '--layout <layout>',
    text: 'one object per variable, or one JSON object per environment',
    default: 'per-variable',
    ...oneOf('per-variable', 'blob'),
  },
  {
    key: 'name_template',
    property: 'nameTemplate',
    flag: '--name-template <template>',
    text: 'template for names; {variable:lower}, {variable:upper} and {variable:kebab} change the spelling',
    default: '',
    defaultText: 'see the names of the provider',
    ...matching(/^.{0,512}$/, 'at most 512 characters'),
  },
  {
    key: 'empty_values',
    property: 'emptyValues',
    canUpdate: true,
    flag: '--empty-values <policy>',
    text: 'handling of empty values that the store does not accept',
    default: 'refuse',
    ...oneOf('refuse', 'skip', 'replace'),
  },
  {
    key: 'empty_replacement',
    property: 'emptyReplacement',
    canUpdate: true,
    flag: '--empty-replacement <text>',
    text: 'value that replaces an empty value',
    default: '',
    defaultText: 'none',
    ...matching(/^[\x20-\x7e]{0,256}$/, 'at most 256 printable ASCII characters'),
  },
  {
    key: 'unfit_values',
    property: 'unfitValues',
    canUpdate: true,
    flag: '--unfit-values <policy>',
    text: 'handling of other values and names that the store does not accept',
    default: 'refuse',
    ...oneOf('refuse', 'skip'),
  },
];

/** The prefix of all keys of a mirror. Each store adds the rules of its names. */
export const targetPrefixOption = {
  key: 'prefix',
  property: 'prefix',
  flag: '--target-prefix <prefix>',
  text: 'prefix of all names at the target; if its last separator (/ or -) is missing, it is added',
  default: null,
} as const satisfies Partial<TargetOption>;

/**
 * The policies in the options of a definition, by the keys of {@link objectOptions}. Throws {@link TargetError} (`refused`) if they
 * contradict each other.
 */
export function objectPoliciesOf(layout: MirrorLayout, values: Readonly<Record<string, string>>): Omit<ObjectTarget, 'names'> {
  const emptyReplacement = values['empty_replacement']!;
  if (values['empty_values'] === 'replace' && emptyReplacement === '') {
    throw new TargetError('refused', 'empty_values is replace, but empty_replacement is missing');
  }
  return {
    layout,
    emptyValues: values['empty_values'] as ObjectTarget['emptyValues'],
    emptyReplacement,
    unfitValues: values['unfit_values'] as ObjectTarget['unfitValues'],
  };
}
