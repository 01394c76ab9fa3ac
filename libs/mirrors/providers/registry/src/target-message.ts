/** The place of a kind in `MirrorTarget`, and the form in which responses show a stored target. */
import { type DescField, ScalarType } from '@bufbuild/protobuf';
import { optionOf, type TargetDefinition, type TargetKind, type TargetOption } from '@env-cli/provider-common';
import { durationText } from '@env-cli/support';
import {
  MirrorOptionType,
  MirrorTargetSchema,
  optionNameOf,
  type PropertyValue,
  targetInitOf,
  type TargetProperty,
} from '@env-cli/wire';

import { optionTypeOf } from './kind-description.ts';

/** A target as the API describes it: the name of a field of `MirrorTarget`, and its message. */
export interface TargetMessage {
  readonly case: string;
  readonly value: object;
}

/** The field of `MirrorTarget` for a kind that has its own message. */
export function fieldOfKind(kind: TargetKind): DescField | undefined {
  return MirrorTargetSchema.fields.find(({ name }) => name === kind.name.replaceAll('-', '_'));
}

/** The name of a field below its target, such as `account.region`. */
export function pathOf({ field, parent }: TargetProperty): string {
  return parent === null ? field.name : `${parent.name}.${field.name}`;
}

/** With `isConcealed`, the result names no account. */
export function targetMessageOf(kind: TargetKind, definition: TargetDefinition, isConcealed: boolean): TargetMessage {
  const shown = kind.options.filter((option) => !(isConcealed && option.isConcealed));
  const field = fieldOfKind(kind);
  if (field === undefined) return { case: 'generic', value: { kind: kind.name, options: genericOptionsOf(definition, shown) } };
  return { case: field.localName, value: targetInitOf(field.message!, (property) => fieldValueOf(definition, shown, property)) };
}

function genericOptionsOf({ options, layout }: TargetDefinition, shown: readonly TargetOption[]): Record<string, string> {
  const texts: Record<string, string> = {};
  for (const { key, value } of [...options, { key: null, value: layout }]) {
    const option = shown.find((each) => each.key === key);
    if (option !== undefined) texts[optionNameOf(option.property)] = genericTextOf(option, value);
  }
  return texts;
}

function genericTextOf(option: TargetOption, value: string): string {
  if (optionTypeOf(option) === MirrorOptionType.SWITCH) return String(value === option.choices![1]);
  return option.argument === 'duration' ? durationText(Number(value)) : value;
}

function fieldValueOf(
  definition: TargetDefinition,
  shown: readonly TargetOption[],
  { name, field }: TargetProperty,
): PropertyValue | undefined {
  if (name === 'layout') return definition.layout;
  const option = shown.find(({ property }) => property === name);
  if (option === undefined) return undefined;
  // A client that sends an empty prefix back would ask for the default, and not for the whole store.
  if (name === 'prefix' && option.default && definition.options.some(({ key, value }) => key === name && value === ''))
    return '/';
  const value = optionOf(definition)(option.key!) || (option.default ?? '');
  // A duration that is turned off is absent.
  if (option.argument === 'duration' && option.default === '0' && value === '0') return undefined;
  if (option.isKept && value === '') return undefined;
  if (field.scalar === ScalarType.BOOL) return value === option.choices![1];
  return field.scalar === ScalarType.INT32 ? Number(value) : value;
}
