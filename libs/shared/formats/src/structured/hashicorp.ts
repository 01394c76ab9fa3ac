import { LineError } from '../line-error.ts';
import type { ExportReader } from './found-variables.ts';
import { assertNoSelection, namedByPath } from './selection.ts';
import { fieldOf, fieldsAt, hasFields, isNull, recordsOf, requiredField, requiredText, textAt, type Tree } from './tree.ts';

/** `vault kv get -format=json` and the response of the API, for both versions of KV. */
export const readVault: ExportReader = (root, found, { select }) => {
  if (!hasFields(root, 'data', 'lease_duration', 'renewable') && !isVersion(root)) return false;
  assertNoSelection(select, root.line);
  const outer = requiredField(root, 'data');
  const secret = isVersion(outer) ? outer : root;
  const data = requiredField(secret, 'data');
  if (isNull(data))
    throw new LineError(
      data.line,
      "the secret has no data. If it is deleted, run 'vault kv undelete', or export another -version",
    );
  for (const [name, value] of fieldsAt(secret, 'data')) found.addNested(name, value, true);
  return true;
};

/** The responses of env-cli have no `created_time`. */
function isVersion(tree: Tree): boolean {
  return (
    hasFields(tree, 'data') && ['created_time', 'destroyed'].some((key) => hasFields(fieldOf(tree, 'metadata'), 'version', key))
  );
}

/** `consul kv export`, and the response of `/v1/kv/?recurse`, whose fields start with capitals. */
export const readConsul: ExportReader = (root, found, { select }) => {
  const records = recordsOf(root, 'key', 'flags', 'value') ?? recordsOf(root, 'Key', 'Flags', 'Value');
  if (records === null) return false;
  const [key, value] = hasFields(records[0], 'key') ? ['key', 'value'] : ['Key', 'Value'];
  const isFolder = (record: Tree): boolean => requiredText(record, key).endsWith('/') && (textAt(record, value) ?? '') === '';
  const keys = records.filter((record) => !isFolder(record));
  for (const [name, record] of namedByPath(keys, key, select)) found.addBase64(name, requiredField(record, value), false);
  return true;
};
