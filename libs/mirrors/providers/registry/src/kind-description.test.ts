import { create } from '@bufbuild/protobuf';
import { MirrorKindSchema, MirrorOptionType } from '@env-cli/wire';
import { expect, test } from '@jest/globals';

import { describeKind } from './kind-description.ts';
import { targetKinds } from './kinds.ts';

const kinds = targetKinds.map((kind) => create(MirrorKindSchema, describeKind(kind)));
const optionsOf = (name: string) => kinds.find((kind) => kind.name === name)!.options;

test.each(kinds)('a form for $name has its own label for each option, and shows the required ones at once', ({ options }) => {
  expect(new Set(options.map(({ label }) => label)).size).toBe(options.length);
  expect(options.filter(({ defaultText, main }) => defaultText === '' && !main)).toEqual([]);
});

test.each(kinds)('the default of each choice of $name is one of its values', ({ options }) => {
  const choices = options.filter(({ type, defaultText }) => type === MirrorOptionType.CHOICE && defaultText !== '');
  expect(choices.filter((option) => !option.choices.includes(option.defaultText))).toEqual([]);
});

test.each(kinds)('the site of $name consists of its own options', ({ options, accountOptions, regionOption }) => {
  expect(accountOptions).not.toEqual([]);
  expect(options.map(({ name }) => name)).toEqual(expect.arrayContaining([...accountOptions, regionOption].filter(Boolean)));
});

test('no description of a kind names a flag of the command line', () => {
  expect(JSON.stringify(kinds)).not.toMatch(/--[a-z]|`/);
  expect(optionsOf('aws-ssm')[0]).toMatchObject({
    label: 'Account ID',
    description: expect.stringContaining('from the role ARN'),
  });
});

test('the default of a duration has its unit', () => {
  expect(optionsOf('aws-secrets-manager').at(-1)).toMatchObject({
    label: 'Write interval',
    type: MirrorOptionType.DURATION,
    defaultText: '10m',
    updatable: true,
  });
});
