/**
 * The record of the numbers and booleans of an adopted JSON object, for its stamp. It has a short hash of the name and the type of each such
 * field, also after the removal of the field. Earlier versions of the object cannot serve for this, because some stores keep few or none.
 */
import type { Stamp, StoredForm } from '@env-cli/mirroring';
import { encodeUtf8 } from '@env-cli/support';

import type { KeyedHash } from './provider.ts';

type Field = NonNullable<StoredForm['fields']>[number];

export const literals = { number: /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/, boolean: /^(?:true|false)$/ } as const;
const literalTypes = ['number', 'boolean'] as const;

const codeDigits = 6;
/** With their separators, this many fields fit the 256 characters of a tag. */
const fieldsMax = 36;
/** Replaces an earlier record, because a write to AWS removes no tag. */
const noFields = '-';

/** The types of fields that an object lacks now. A value that does not fit the recorded type becomes a string. */
export function returningFieldsOf(
  values: readonly (readonly [name: string, value: string])[],
  recorded: string | undefined,
  hash: KeyedHash,
): Field[] {
  return values.map(([name, value]) => ({
    name,
    type: literalTypes.find((type) => literals[type].test(value) && recorded?.includes(codeOf({ name, type }, hash))) ?? 'string',
  }));
}

/** The next record. `fields` are those before and after the write. Fields that were removed earlier have precedence. */
export function fieldTypesOf(fields: readonly Field[], recorded: string | undefined, hash: KeyedHash): Pick<Stamp, 'fieldTypes'> {
  const codes = new Set(recorded === undefined || recorded === noFields ? [] : recorded.split(' '));
  if (codes.size > 0) for (const { name } of fields) for (const type of literalTypes) codes.delete(codeOf({ name, type }, hash));
  for (const field of fields) if (field.type !== 'string') codes.add(codeOf(field, hash));
  if (codes.size === 0 && recorded === undefined) return {};
  return { fieldTypes: [...codes].slice(0, fieldsMax).join(' ') || noFields };
}

function codeOf({ name, type }: Field, hash: KeyedHash): string {
  return hash(encodeUtf8(`${name}:${type}`)).slice(0, codeDigits);
}
