import { LineError } from '../line-error.ts';
import type { ExportReader } from './found-variables.ts';
import { assertNoSelection } from './selection.ts';
import { hasFields, isNull, recordsOf, requiredField, requiredText, textAt, type Tree } from './tree.ts';

/** `doppler secrets --json`. `computed` is the value with its references resolved. Early versions print no visibility. */
export const readDoppler: ExportReader = (root, found, { select }) => {
  if (root.kind !== 'object' || ![...root.fields.values()].every(isDopplerRecord)) return false;
  assertNoSelection(select, root.line);
  for (const [name, record] of root.fields) {
    const value = requiredField(record, 'computed');
    if (isNull(value))
      throw new LineError(value.line, `${name} is restricted, so the export lacks its value. Export it with a service token`);
    found.addText(name, value, textAt(record, 'computedVisibility') !== 'unmasked');
  }
  return true;
};

/** Other settings can have a field `computed` too, whose siblings would be lost. */
function isDopplerRecord(record: Tree): boolean {
  if (record.kind !== 'object' || !hasFields(record, 'computed')) return false;
  return (
    hasFields(record, 'computedVisibility') || [...record.fields.keys()].every((name) => /^(?:computed|raw|note$)/.test(name))
  );
}

/** `infisical export --format=json`. */
export const readInfisical: ExportReader = (root, found, { select }) => {
  const records = recordsOf(root, 'key', 'value', 'type');
  if (records === null || !['shared', 'personal'].includes(textAt(records[0], 'type') ?? '')) return false;
  assertNoSelection(select, root.line);
  for (const record of records) {
    const name = requiredText(record, 'key');
    if (textAt(record, 'type') === 'personal')
      throw new LineError(
        record.line,
        `${name} is a personal override. Export the values of the team with --secret-overriding=false`,
      );
    if (textAt(record, 'value') === '<hidden-by-infisical>')
      throw new LineError(record.line, `the value of ${name} is hidden. Export it with an identity that may read values`);
    found.addText(name, requiredField(record, 'value'), true);
  }
  return true;
};
