import { type DescField, ScalarType } from '@bufbuild/protobuf';
import type { MirrorProvider, TargetOption } from '@env-cli/provider-common';
import { enumWordOf, MirrorTargetSchema, targetPropertiesOf } from '@env-cli/wire';
import { describe, expect, test } from '@jest/globals';

import { mirrorProviders } from './providers.ts';

const anyString = expect.any(String);
const flagWithArgument = expect.stringContaining('<');

function requiredPartsOf({ enum: words, scalar, proto }: DescField, option: TargetOption): Record<string, unknown> {
  if (words !== undefined) {
    return { default: enumWordOf(words, 0), choices: [...new Set(words.values.map(({ number }) => enumWordOf(words, number)))] };
  }
  if (scalar === ScalarType.BOOL) return { choices: [proto.proto3Optional ? anyString : option.default, anyString] };
  if (scalar === ScalarType.STRING) return { flag: flagWithArgument };
  return { argument: scalar === ScalarType.INT32 ? 'integer' : 'duration' };
}

// Fields and options are matched by their names at run time, so the compiler does not see a missing one.
describe.each(MirrorTargetSchema.fields.filter(({ name }) => name !== 'generic').map((field) => [field.name, field] as const))(
  'the target %s',
  (_name, target) => {
    const { name, options }: MirrorProvider = mirrorProviders[target.localName as keyof typeof mirrorProviders];
    // A parameter always contains a whole environment.
    const properties = targetPropertiesOf(target.message!).filter(
      (each) => name !== 'gcp-parameter-manager' || each.name !== 'layout',
    );

    test('a provider has the name of its target in the API, and one option for each field', () => {
      expect(name).toBe(target.name.replaceAll('_', '-'));
      expect(options.map(({ property }) => property).toSorted()).toEqual(properties.map((each) => each.name).toSorted());
    });

    test.each(properties.map((each) => [each.name, each.field] as const))(
      'the option %s has the type of its field',
      (property, field) => {
        const option = options.find((each) => each.property === property)!;
        expect(option).toMatchObject(requiredPartsOf(field, option));
        expect(option.isKept ?? false).toBe(field.proto.proto3Optional);
      },
    );
  },
);
