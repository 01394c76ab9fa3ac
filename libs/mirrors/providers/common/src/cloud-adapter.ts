import { type DescMessage, type MessageInitShape, type MessageShape, ScalarType } from '@bufbuild/protobuf';
import type { Duration } from '@bufbuild/protobuf/wkt';
import { type CloudProvider, type ProviderContext, TargetError } from '@env-cli/outbox';
import {
  enumWordOf,
  type PropertyValue,
  targetInitOf,
  targetPropertiesOf,
  type TargetProperty,
  wireValueOf,
} from '@env-cli/wire';

import { InvalidTarget, type ProviderAdapter, type TargetDefinition } from './mirror-provider.ts';
import { durationMsMax } from './rollout-options.ts';
import { optionOf } from './stored-options.ts';
import type { TargetOption } from './target-option.ts';

/** The options of a requested target. */
export interface RequestedOptions {
  readonly layout: TargetDefinition['layout'];
  /** By key. An option that the request does not set has its default, or else is an empty string. */
  readonly values: Readonly<Record<string, string>>;
}

/** What is special about one provider. `Section` is the part of the member's configuration for its platform. */
export interface CloudAdapterParts<Schema extends DescMessage, Settings, Section> {
  /** The message of the target. Its fields are matched with the options by `property`. */
  readonly schema: Schema;
  readonly options: readonly TargetOption[];
  readonly sectionOf: (settings: Settings) => Section;
  /** Throws {@link InvalidTarget} for a fault of the message that its options would not show. */
  readonly checkMessage?: (target: MessageShape<Schema>) => void;
  /** Adds the defaults of the member. Throws as {@link ProviderAdapter.definitionOf}. */
  readonly definitionOf: (requested: RequestedOptions, section: Section, isUpdate: boolean) => TargetDefinition;
  readonly check?: (definition: TargetDefinition, section: Section) => Promise<void>;
  readonly open: (definition: TargetDefinition, context: ProviderContext, section: Section) => CloudProvider;
}

/** The adapter of a provider that needs `cloud.enabled`. It converts between the message of a target and the table of its options. */
export function cloudAdapter<Schema extends DescMessage, Settings, Section extends { readonly enabled: boolean }>(
  parts: CloudAdapterParts<Schema, Settings, Section>,
): ProviderAdapter<MessageShape<Schema>, MessageInitShape<Schema>, Settings> {
  const { schema, options, sectionOf } = parts;
  return {
    definitionOf(target, settings, isUpdate = false) {
      const section = sectionOf(settings);
      if (!section.enabled)
        throw new InvalidTarget('', 'cannot be used: cloud.enabled is false in the configuration of this member');
      parts.checkMessage?.(target);
      return parts.definitionOf(requestedOptionsOf(schema, options, target), section, isUpdate);
    },
    targetOf: (definition) =>
      targetInitOf(schema, (property) => storedValueOf(definition, options, property)) as MessageInitShape<Schema>,
    check: async (definition, settings) => await parts.check?.(definition, sectionOf(settings)),
    open(definition, context, settings) {
      const section = sectionOf(settings);
      if (!section.enabled) throw new TargetError('refused', 'cloud.enabled is false in the configuration of the leader');
      return parts.open(definition, context, section);
    },
  };
}

function requestedOptionsOf(schema: DescMessage, options: readonly TargetOption[], target: object): RequestedOptions {
  const values: Record<string, string> = {};
  let layout: TargetDefinition['layout'] = 'blob';
  for (const property of targetPropertiesOf(schema)) {
    const option = options.find((each) => each.property === property.name);
    if (option === undefined) continue;
    const value = requestedValueOf(wireValueOf(target, property), property, option) || (option.default ?? '');
    if (option.key === null) layout = value as typeof layout;
    else values[option.key] = value;
  }
  return { layout, values };
}

/** Returns an empty string if the field is not set. */
function requestedValueOf(
  value: unknown,
  { field, parent }: TargetProperty,
  { choices, requestedMsMin = 0, requestedMsMax = durationMsMax }: TargetOption,
): string {
  const invalid = (problem: string): InvalidTarget =>
    new InvalidTarget(parent === null ? field.name : `${parent.name}.${field.name}`, problem);
  if (value === false && field.proto.proto3Optional) return choices![0]!;
  if (value === undefined || value === 0 || value === false) return '';
  if (value === true) return choices![1]!;
  if (field.enum !== undefined) {
    const word = enumWordOf(field.enum, value as number);
    if (word === null) throw invalid('must be one of the values of its enum');
    return word;
  }
  if (typeof value === 'string' || typeof value === 'number') return String(value);
  const { seconds, nanos } = value as Duration;
  const ms = Number(seconds) * 1_000 + Math.ceil(nanos / 1_000_000);
  if (ms < requestedMsMin || ms > requestedMsMax)
    throw invalid(`must be a duration from ${requestedMsMin / 1_000} s to ${requestedMsMax / 3_600_000} hours`);
  return String(ms);
}

function storedValueOf(
  definition: TargetDefinition,
  options: readonly TargetOption[],
  { name, field }: TargetProperty,
): PropertyValue | undefined {
  if (name === 'layout') return definition.layout;
  const option = options.find(({ property }) => property === name)!;
  const value = optionOf(definition)(option.key!) || (option.default ?? '');
  // Clients send a target back, and earlier members refuse fields that they do not know.
  if (option.argument === 'duration' && option.default === '0' && value === '0') return undefined;
  if (field.proto.proto3Optional && value === '') return undefined;
  if (field.scalar === ScalarType.BOOL) return value === option.choices![1];
  return field.scalar === ScalarType.INT32 ? Number(value) : value;
}
