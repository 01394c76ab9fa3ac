import type { Stamp } from '@env-cli/mirroring';
import { type StampField, stampFieldsOf, stampsOf } from '@env-cli/provider-common';

/** The stamp of a value as JSON, for a store that writes both in one call. */
export function stampDocument(stamp: Stamp): string {
  const { before: _none, ...fields } = stampFieldsOf(stamp);
  return JSON.stringify(fields);
}

/** Reads {@link stampDocument}. Other texts contain no stamp. */
export function stampsInDocument(text: string): readonly Stamp[] {
  let fields: unknown;
  try {
    fields = JSON.parse(text);
  } catch {
    return [];
  }
  if (typeof fields !== 'object' || fields === null) return [];
  const row = fields as Readonly<Record<string, unknown>>;
  const field = (name: StampField) => (typeof row[name] === 'string' ? row[name] : '');
  return stampsOf(field);
}
