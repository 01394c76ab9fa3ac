/** Converts the two forms of a target in the API to the strings that definitions store. */
import type { DescMessage } from '@bufbuild/protobuf';
import type { Duration } from '@bufbuild/protobuf/wkt';
import { InvalidOption } from '@env-cli/outbox';
import { InvalidTarget, type TargetKind, type TargetOption } from '@env-cli/provider-common';
import { parseDurationMs } from '@env-cli/support';
import {
  enumWordOf,
  MirrorLayout,
  MirrorOptionType,
  optionNameOf,
  targetPropertiesOf,
  type TargetProperty,
  wireValueOf,
} from '@env-cli/wire';

import { optionTypeOf } from './kind-description.ts';
import { pathOf } from './target-message.ts';

type Texts = Readonly<Record<string, string>>;

/** The target of a request, whichever form it had. */
export interface RequestedTarget {
  readonly kind: TargetKind;
  /** The options that the request names, by key. The layout has the key `layout`. An empty string selects the default. */
  readonly values: Texts;
}

/** Reads the message of a kind that has its own. Throws {@link InvalidTarget}. */
export function valuesOfMessage({ options }: TargetKind, schema: DescMessage, message: object): Texts {
  const values: Record<string, string> = {};
  for (const property of targetPropertiesOf(schema)) {
    const option = options.find((each) => each.property === property.name);
    const value = wireValueOf(message, property);
    if (value === undefined) continue;
    if (option !== undefined) values[option.key ?? 'layout'] = textOfField(option, property, value);
    // The layout is the only field that can lack an option.
    else if (value === MirrorLayout.PER_VARIABLE)
      throw new InvalidTarget(pathOf(property), 'must be MIRROR_LAYOUT_BLOB: a parameter contains a whole environment');
  }
  return values;
}

function textOfField({ choices }: TargetOption, property: TargetProperty, value: unknown): string {
  if (value === 0) return '';
  if (typeof value === 'boolean') return choices![Number(value)]!;
  if (property.field.enum !== undefined) {
    const word = enumWordOf(property.field.enum, value as number);
    if (word === null) throw new InvalidTarget(pathOf(property), 'must be one of the values of its enum');
    return word;
  }
  if (typeof value === 'string' || typeof value === 'number') return String(value);
  const { seconds, nanos } = value as Duration;
  return String(Number(seconds) * 1_000 + Math.ceil(nanos / 1_000_000));
}

/** Reads the options of a `GenericTarget`, which users type. Throws {@link InvalidOption}. */
export function valuesOfGeneric(kind: TargetKind, given: Texts): Texts {
  // With both spellings, the one with dashes is the user's change of a stored option.
  const entries = Object.entries(given).toSorted(([a], [b]) => Number(a.includes('-')) - Number(b.includes('-')));
  const texts = new Map(entries.map(([name, text]) => [optionNamed(kind, name.replaceAll('-', '_')), text]));
  const named = kind.options.filter((option) => texts.has(option));
  return Object.fromEntries(named.map((option) => [option.key ?? 'layout', textOfInput(option, texts.get(option)!)]));
}

function optionNamed({ name: kind, options }: TargetKind, name: string): TargetOption {
  const names = options.map(({ property }) => optionNameOf(property));
  if (names.includes(name)) return options[names.indexOf(name)]!;
  const advice = /token|secret|password/i.test(name) ? 'Credentials stay on the members. ' : '';
  const shown = /^\w{1,32}$/.test(name) ? `no option ${name}` : 'no option with such a name';
  throw new InvalidOption(name.slice(0, 32), `${kind} has ${shown}. ${advice}Its options are ${names.join(', ')}`);
}

function textOfInput(option: TargetOption, text: string): string {
  const invalid = (allowed: string): InvalidOption =>
    new InvalidOption(option.key ?? '', `the option ${optionNameOf(option.property)} must be ${allowed}`, `must be ${allowed}`);
  // For a kept switch, an empty string could mean its present value or its default.
  if (text === '' && !option.isKept) return '';
  const type = optionTypeOf(option);
  if (type === MirrorOptionType.SWITCH) {
    if (text !== 'true' && text !== 'false') throw invalid('true or false');
    return option.choices![Number(text === 'true')]!;
  }
  if (type === MirrorOptionType.DURATION) {
    const ms = Math.ceil(parseDurationMs(text) ?? Number.NaN);
    if (!Number.isSafeInteger(ms)) throw invalid('a duration such as 90s, 10m or 2h');
    return String(ms);
  }
  if ((type === MirrorOptionType.CHOICE || type === MirrorOptionType.INTEGER) && !option.isValid(text))
    throw invalid(option.allowed);
  return type === MirrorOptionType.INTEGER ? String(Number(text)) : text;
}
