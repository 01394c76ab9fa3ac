/** Reads the options of a `GenericTarget`, which users type. */
import { create, type DescMessage } from '@bufbuild/protobuf';
import { InvalidOption } from '@env-cli/outbox';
import type { TargetKind, TargetOption } from '@env-cli/provider-common';
import { parseDurationMs } from '@env-cli/support';
import { MirrorOptionType, optionNameOf, type PropertyValue, targetInitOf } from '@env-cli/wire';

import { optionTypeOf } from './kind-description.ts';

type Texts = Readonly<Record<string, string>>;

/** The options with their proper names: `name-template` is `name_template`. Throws {@link InvalidOption} for an unknown one. */
export function knownOptionsOf({ name: kind, options }: TargetKind, given: Texts): Texts {
  const names = options.map(({ property }) => optionNameOf(property));
  const known = new Map<string, string>();
  // With both spellings, the one with dashes is the user's change of a stored option.
  for (const [written, text] of Object.entries(given).toSorted(([a], [b]) => Number(a.includes('-')) - Number(b.includes('-')))) {
    const name = written.replaceAll('-', '_');
    if (names.includes(name)) known.set(name, text);
    else {
      const advice = /token|secret|password/i.test(name) ? 'Credentials stay on the members. ' : '';
      const shown = /^\w{1,32}$/.test(name) ? `no option ${name}` : 'no option with such a name';
      throw new InvalidOption(name.slice(0, 32), `${kind} has ${shown}. ${advice}Its options are ${names.join(', ')}`);
    }
  }
  return Object.fromEntries(known);
}

/** The message of a kind that has its own. Throws {@link InvalidOption}. */
export function typedTargetOf(kind: TargetKind, schema: DescMessage, given: Texts): object {
  const texts = knownOptionsOf(kind, given);
  const init = targetInitOf(schema, ({ name, field }) => {
    const option = kind.options.find(({ property }) => property === name);
    // A kind without the option writes one object for each environment.
    if (option === undefined) return name === 'layout' ? 'blob' : undefined;
    const text = texts[optionNameOf(name)];
    // An update keeps an optional field that is absent.
    return text === undefined || (text === '' && !field.proto.proto3Optional) ? undefined : valueOf(option, text);
  });
  return create(schema, { ...init });
}

function valueOf(option: TargetOption, text: string): PropertyValue {
  const invalid = (allowed: string): InvalidOption =>
    new InvalidOption(option.key ?? '', `the option ${optionNameOf(option.property)} must be ${allowed}`, `must be ${allowed}`);
  const type = optionTypeOf(option);
  if (type === MirrorOptionType.SWITCH) {
    if (text !== 'true' && text !== 'false') throw invalid('true or false');
    return text === 'true';
  }
  if (type === MirrorOptionType.DURATION) {
    const ms = Math.ceil(parseDurationMs(text) ?? Number.NaN);
    if (!Number.isSafeInteger(ms)) throw invalid('a duration such as 90s, 10m or 2h');
    return ms;
  }
  // The message would turn an unknown choice or a wrong number into the default.
  if ((type === MirrorOptionType.CHOICE || type === MirrorOptionType.INTEGER) && !option.isValid(text))
    throw invalid(option.allowed);
  return type === MirrorOptionType.INTEGER ? Number(text) : text;
}
