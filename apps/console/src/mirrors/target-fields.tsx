import { create } from '@bufbuild/protobuf';
import { type FormField, formFields, providerForms } from '@env-cli/provider-registry/forms';
import { durationText, parseDurationMs } from '@env-cli/support';
import {
  type MirrorTarget,
  MirrorTargetSchema,
  type PropertyValue,
  propertyValueOf,
  targetInitOf,
  targetPropertiesOf,
} from '@env-cli/wire/messages';
import type { ReactNode } from 'react';

import { FieldError, namesOfPath, type Problem } from '../api/problem.ts';
import { Checkbox, type FormFields, Input, Select } from '../controls/fields.tsx';
import { useMirrors } from './mirror-queries.ts';

type Values = Readonly<Record<string, PropertyValue | undefined>>;

/** A target has a `prefix`, and so has its mirror. */
const nameOf = ({ property }: FormField): string => `option_${property}`;

const messageFieldOf = (provider: string) =>
  MirrorTargetSchema.fields.find(({ name }) => name === provider.replaceAll('-', '_'))!;

/** The options that a form offers. An existing mirror can change only some. */
export function fieldsOfProvider(provider: string, isUpdate: boolean): FormField[] {
  const positions = providerForms.find(({ name }) => name === provider)?.fields ?? [];
  return positions.map((at) => formFields[at]!).filter(({ canUpdate }) => canUpdate || !isUpdate);
}

export function valuesOf(target: MirrorTarget | undefined): Values {
  const provider = target?.provider;
  if (provider?.case === undefined) return {};
  const properties = targetPropertiesOf(MirrorTargetSchema.field[provider.case].message!);
  return Object.fromEntries(properties.map((each) => [each.name, propertyValueOf(provider.value, each)]));
}

function valueOf(field: FormField, form: FormFields): PropertyValue | undefined {
  const { input, byDefault } = field;
  const text = form(nameOf(field)).trim();
  if (input === 'switch') return text !== '';
  if (text === '' && byDefault === '') throw new FieldError(nameOf(field), 'This option is required.');
  if (text === '') return undefined;
  if (input !== 'duration') return input === 'integer' ? Number(text) : text;
  const ms = parseDurationMs(text);
  if (ms === null) throw new FieldError(nameOf(field), 'Enter a duration such as 90s, 10m or 2h.');
  return Math.ceil(ms);
}

/** The target that a form describes. Options without a field keep their values of `before`. */
export function targetOf(provider: string, fields: readonly FormField[], form: FormFields, before: Values): MirrorTarget {
  // A provider without the option writes one object for each environment.
  const values: Values = {
    layout: 'blob',
    ...before,
    ...Object.fromEntries(fields.map((each) => [each.property, valueOf(each, form)])),
  };
  const { localName, message } = messageFieldOf(provider);
  // An update keeps an optional field that is absent, so an emptied one is sent.
  const value = targetInitOf(
    message!,
    ({ name, field }) => values[name] ?? (field.proto.proto3Optional && before[name] ? '' : undefined),
  );
  return create(MirrorTargetSchema, { provider: { case: localName, value } as MirrorTarget['provider'] });
}

/** Places the refusal of a target at an option, which a member names in the path or as the setting. */
export function refusalOfOption({ field = '', setting, atSetting = '' }: Problem, fields: readonly FormField[]): FieldError {
  const inPath = namesOfPath(field)[0]!.replaceAll('_', '');
  const found =
    fields.find(({ property }) => property.replace(/Ms$/, '').toLowerCase() === inPath) ??
    fields.find(({ key }) => key === setting);
  return new FieldError(found === undefined ? 'provider' : nameOf(found), atSetting);
}

export function TargetFields({ fields, values }: { readonly fields: readonly FormField[]; readonly values: Values }): ReactNode {
  const mirrors = useMirrors().data?.map(({ name }) => name) ?? [];
  return fields.map((field) => {
    const { property, label, hint, input, byDefault } = field;
    const [name, value] = [nameOf(field), values[property]];
    const shared = { name, label, hint };
    if (input === 'switch') return <Checkbox key={name} {...shared} defaultChecked={value === true} />;
    if (typeof input !== 'string')
      return <Select key={name} {...shared} choices={input} defaultValue={String(value ?? byDefault)} />;
    return (
      <Input
        key={name}
        {...shared}
        {...(input === 'integer' && { type: 'number', min: 1, max: 2 ** 31 - 1 })}
        {...(input === 'mirror' && { proposals: mirrors })}
        placeholder={byDefault}
        defaultValue={input === 'duration' && value !== undefined ? durationText(Number(value)) : String(value ?? '')}
      />
    );
  });
}
