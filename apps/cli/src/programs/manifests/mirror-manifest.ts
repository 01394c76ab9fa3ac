import type { MirrorAdoption, MirrorDefinition, MirrorTarget } from '@env-cli/client';
import type { MirrorProvider, TargetOption } from '@env-cli/provider-common';
import { mirrorProviders } from '@env-cli/provider-registry';

import type { Field } from '../../manifest-format/field.ts';
import type { MirrorManifest } from '../../manifest-format/manifest.ts';
import { mirrorRule } from '../../manifest-format/name-rules.ts';

const providers: readonly MirrorProvider[] = Object.values(mirrorProviders);
const percentRule = { pattern: /^(?:\d\d?|100)$/, allowed: 'a whole number from 0 to 100' };
const integerRule = { pattern: /^\d{1,9}$/, allowed: 'a whole number without a unit' };
const optionRule = { pattern: /^[a-z][a-z0-9_-]{0,31}$/, allowed: "a name that 'env-cli mirror kinds KIND' lists" };

/** The fields of `spec` beside `target`, `adoption` and those for the names of environments. */
export const mirrorFields = [
  'selector',
  'withdrawal',
  'drift',
  'deleteBrakePercent',
  'regions',
  'variables',
  'scanIntervalMs',
] as const;

/** Reads an object whose `spec` is a definition of the SDK. Members check the values of the target when they make the plan. */
export function mirrorManifestOf(object: Field): MirrorManifest {
  const name = object.required('metadata').required('name').name(mirrorRule);
  const spec = object.required('spec').only('target', 'adoption', 'scope', 'prefix', 'confirmPrefix', ...mirrorFields);
  const brake = spec.optional('deleteBrakePercent')?.name(percentRule);
  const regions = spec.optional('regions')?.oneOf('home', 'copies', 'follow-home');
  const variables = spec.optional('variables')?.oneOf('all', 'secret', 'plain');
  const scanInterval = spec.optional('scanIntervalMs')?.name(integerRule);
  const adoption = spec.optional('adoption');
  assertNotAllByMistake(spec);
  const definition: MirrorDefinition = {
    name,
    scope: spec.optional('scope')?.string() ?? '',
    prefix: spec.optional('prefix')?.string() ?? '',
    confirmPrefix: spec.optional('confirmPrefix')?.boolean() ?? false,
    selector: spec.optional('selector')?.string() ?? '',
    target: targetOf(spec.required('target')),
    withdrawal: spec.optional('withdrawal')?.oneOf('delete', 'leave') ?? 'delete',
    drift: spec.optional('drift')?.oneOf('overwrite', 'report', 'import') ?? 'overwrite',
    ...(brake === undefined ? {} : { deleteBrakePercent: Number(brake) }),
    ...(regions && { regions }),
    ...(variables && { variables }),
    ...(scanInterval === undefined ? {} : { scanIntervalMs: Number(scanInterval) }),
    ...(adoption && { adoption: adoptionOf(adoption) }),
  };
  return { kind: 'Mirror', name, source: object.source, definition };
}

const emptyProblem = 'is empty. To mirror all environments, use the scope /';

/** A template with an unset variable writes an empty string. */
function assertNotAllByMistake(spec: Field): void {
  const given = ['scope', 'prefix', 'selector'].flatMap((name) => spec.optional(name) ?? []);
  if (spec.optional('scope')?.string().trim() === '') throw given[0]!.refused(emptyProblem);
  if (given.length > 0 && given.every((field) => field.string().trim() === '')) throw given[0]!.refused(emptyProblem);
}

function adoptionOf(adoption: Field): MirrorAdoption {
  adoption.only('managed', 'encrypt', 'omittedPrefix', 'spellings');
  return {
    managed: adoption.optional('managed')?.boolean() ?? false,
    encrypt: adoption.optional('encrypt')?.boolean() ?? false,
    omittedPrefix: adoption.optional('omittedPrefix')?.string() ?? '',
    spellings:
      adoption
        .optional('spellings')
        ?.items()
        .map((item) => item.string()) ?? [],
  };
}

function targetOf(target: Field): MirrorTarget {
  const provider = target.required('provider').oneOf(...providers.map(({ name }) => name), 'generic');
  if (provider === 'generic') return genericTargetOf(target.only('provider', 'kind', 'options'));
  const { options } = providers.find(({ name }) => name === provider)!;
  target.only('provider', ...options.map(({ property }) => property));
  const properties = options.flatMap((option) => {
    const field = target.optional(option.property);
    return field === undefined ? [] : [[option.property, valueOf(field, option)] as const];
  });
  return { provider, ...Object.fromEntries(properties) } as MirrorTarget;
}

function genericTargetOf(target: Field): MirrorTarget {
  const options = target.optional('options')?.named(optionRule) ?? [];
  return {
    provider: 'generic',
    kind: target.required('kind').string(),
    options: Object.fromEntries(options.map(([name, field]) => [name, field.string()])),
  };
}

function valueOf(field: Field, { flag, choices, argument }: TargetOption): string | number | boolean {
  if (!flag.includes('<')) return field.boolean();
  if (choices !== undefined) return field.oneOf(...choices);
  return argument === 'integer' || argument === 'duration' ? Number(field.name(integerRule)) : field.string();
}
