import type { MirrorOption } from '@env-cli/mirroring';
import { InvalidOption, TargetError } from '@env-cli/outbox';

import type { TargetOption } from './target-option.ts';

/**
 * An option that no request can set: the time of the change that allows the upkeep of objects, in milliseconds since 1970.
 * Upkeep destroys versions, so neither an upgrade nor a later write may start it.
 */
export const upkeepOption = 'upkeep_ms';

/**
 * The options of a definition, sorted by key. A value that equals its default is left out. Throws {@link TargetError} (`refused`) for a value
 * that is not valid and for a key that the provider does not have.
 */
export function storedOptionsOf(
  provider: string,
  options: readonly TargetOption[],
  values: Readonly<Record<string, string>>,
): readonly MirrorOption[] {
  rejectUnknown(provider, options, Object.keys(values));
  const stored: MirrorOption[] = [];
  for (const option of options) {
    if (option.key === null) continue;
    const value = values[option.key] ?? option.default ?? '';
    if (!option.isValid(value)) throw invalidValue(option);
    if (option.default === null || value !== option.default) stored.push({ key: option.key, value });
  }
  return stored.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

/** The value of every option, by key, with defaults for those that the definition does not name. Throws as {@link storedOptionsOf}. */
export function optionValuesOf(
  provider: string,
  options: readonly TargetOption[],
  stored: readonly MirrorOption[],
): Readonly<Record<string, string>> {
  rejectUnknown(
    provider,
    options,
    stored.flatMap(({ key }) => (key === upkeepOption ? [] : key)),
  );
  const upkeep = stored.find(({ key }) => key === upkeepOption);
  const values: Record<string, string> = upkeep === undefined ? {} : { [upkeepOption]: upkeep.value };
  for (const option of options) {
    if (option.key === null) continue;
    const value = stored.find(({ key }) => key === option.key)?.value ?? option.default;
    if (value === null || !option.isValid(value)) throw invalidValue(option);
    values[option.key] = value;
  }
  return values;
}

/** Reads the options of a definition by key. An option that is not stored is an empty string. */
export function optionOf({ options }: { readonly options: readonly MirrorOption[] }): (key: string) => string {
  return (key) => options.find((option) => option.key === key)?.value ?? '';
}

function rejectUnknown(provider: string, options: readonly TargetOption[], keys: readonly string[]): void {
  const unknown = keys.find((key) => !options.some((option) => option.key === key));
  if (unknown !== undefined) throw new TargetError('refused', `a mirror to ${provider} has no option ${unknown}`);
}

function invalidValue({ key, allowed }: TargetOption): TargetError {
  return new InvalidOption(key ?? '', `the option ${key} must be ${allowed}`, `must be ${allowed}`);
}
