import type { MirrorProvider } from '@env-cli/provider-common';
import { expect, test } from '@jest/globals';

import { formFields, providerForms } from './provider-forms.ts';
import { mirrorProviders } from './providers.ts';

const fieldsOf = (name: string) => providerForms.find((form) => form.name === name)!.fields.map((at) => formFields[at]!);

test.each(Object.values<MirrorProvider>(mirrorProviders))(
  'the form of $name has a field with its own label for each option',
  ({ name, options }) => {
    const fields = fieldsOf(name);
    expect(fields.map(({ property }) => property)).toEqual(options.map(({ property }) => property));
    expect(new Set(fields.map(({ label }) => label)).size).toBe(options.length);
    expect(fields.filter(({ byDefault, isMain }) => byDefault === '' && !isMain)).toEqual([]);
  },
);

test('no text of a form names an option of the command line', () => {
  expect(JSON.stringify([formFields, providerForms])).not.toMatch(/--[a-z]|`/);
  expect(fieldsOf('aws-ssm')[0]).toMatchObject({ label: 'Account ID', hint: expect.stringContaining('from the role ARN') });
});

test('a form shows the default of a duration with its unit', () => {
  expect(fieldsOf('aws-secrets-manager').at(-1)).toMatchObject({
    label: 'Write interval',
    input: 'duration',
    byDefault: '10m',
    canUpdate: true,
  });
});
