import { LineError } from '../line-error.ts';
import type { ExportReader, FoundVariables } from './found-variables.ts';
import { jsonTreeOf } from './json-tree.ts';
import { namedByPath } from './selection.ts';
import { fieldOf, hasFields, isNull, recordsOf, requiredField, requiredText, textOf, type Tree } from './tree.ts';

/** A ciphertext of KMS in base64. Parameter Store returns it in place of the value, without any other sign. */
const ciphertextPattern = /^AQ[EI]CAH[A-Za-z0-9+/]{100}/;

/** `aws ssm get-parameters-by-path`, `get-parameters` and `get-parameter`, also with `--query Parameters`. */
export const readParameterStore: ExportReader = (root, found, { select }) => {
  const one = fieldOf(root, 'Parameter');
  const records = hasFields(one, 'Name', 'Type') ? [one!] : recordsIn(root, 'Parameters', 'Type');
  if (records === null) return false;
  assertComplete(root);
  for (const [name, record] of namedByPath(records, 'Name', select)) {
    const isSecret = !['String', 'StringList'].includes(requiredText(record, 'Type'));
    const value = requiredField(record, 'Value');
    if (isSecret && ciphertextPattern.test(textOf(name, value)))
      throw new LineError(value.line, `${name} is encrypted. Export it again with --with-decryption`);
    found.addText(name, value, isSecret);
  }
  return true;
};

/** `aws secretsmanager get-secret-value` and `batch-get-secret-value`. */
export const readSecretsManager: ExportReader = (root, found, { select }) => {
  const isSingle = hasFields(root, 'ARN', 'Name');
  const records = isSingle ? [root] : recordsIn(root, 'SecretValues', 'ARN');
  if (records === null) return false;
  assertComplete(root);
  for (const [name, record] of namedByPath(records, 'Name', select)) {
    const binary = fieldOf(record, 'SecretBinary');
    if (binary !== undefined && !isNull(binary)) found.addBase64(name, binary, true);
    else addSecretString(requiredField(record, 'SecretString'), found, { name, prefix: isSingle ? '' : `${name}__` });
  }
  return true;
};

const scalarFieldPattern = /^(?:ARN|Name|Type|DataType|Value|Selector|Version(?:Id)?|Secret(?:String|Binary)|\w+Date)$/;

/** The field with the secret, if `--query` has left only the scalars of one record. Null for other names and values. */
export function secretFieldOf(fields: ReadonlyMap<string, Tree>): string | null {
  if (![...fields.keys()].every((name) => scalarFieldPattern.test(name))) return null;
  const type = fields.get('Type');
  const names = type?.kind === 'scalar' && type.text === 'SecureString' ? ['Value'] : ['SecretString', 'SecretBinary'];
  return names.find((name) => fields.has(name)) ?? null;
}

/** An object in JSON gives a variable for each field. Any other string is one variable. */
function addSecretString(value: Tree, found: FoundVariables, { name, prefix }: Record<'name' | 'prefix', string>): void {
  const text = textOf(name, value);
  const tree = /^\s*\{\s*["}]/.test(text) ? embeddedTree(name, text, value.line) : value;
  if (tree.kind !== 'object') return found.addText(name, value, true);
  for (const [key, field] of tree.fields) found.addNested(prefix + key, field, true);
}

function embeddedTree(name: string, text: string, line: number): Tree {
  try {
    return jsonTreeOf(text, line);
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw new LineError(
      line,
      (say) => `in the secret ${name}: ${error.messageIn(say)}. Correct it, or store it with 'env-cli set'`,
    );
  }
}

/** Returns the records of a response or of its list alone, or null. `sign`: a field that each record has beside its name. */
function recordsIn(root: Tree, listName: string, sign: string): readonly Tree[] | null {
  const list = fieldOf(root, listName);
  const isResponse =
    root.kind === 'object' && [...root.fields.keys()].every((name) => name === listName || otherFields.has(name));
  if (!isResponse) return recordsOf(root, 'Name', sign);
  return list?.kind === 'list' && list.items.length === 0 ? [] : recordsOf(list, 'Name', sign);
}

const failureFields = ['InvalidParameters', 'Errors'];
const otherFields = new Set([...failureFields, 'NextToken', 'ResponseMetadata', '$metadata']);

function assertComplete(root: Tree): void {
  const token = fieldOf(root, 'NextToken');
  if (token !== undefined && !isNull(token))
    throw new LineError(
      token.line,
      "the export is only one page of several. Export it without a limit, or use 'env-cli cloud import'",
    );
  for (const name of failureFields) {
    const failures = fieldOf(root, name);
    if (failures?.kind === 'list' && failures.items.length > 0)
      throw new LineError(
        failures.line,
        `the export lacks the entries in ${name}. Correct their names or your rights, and export again`,
      );
  }
}
