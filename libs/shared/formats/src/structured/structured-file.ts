import { warning } from '../file-warnings.ts';
import { LineError } from '../line-error.ts';
import type { Say } from '../option-words.ts';
import { Assignments } from '../variable-limits.ts';
import { readParameterStore, readSecretsManager, secretFieldOf } from './aws.ts';
import { readCompose } from './compose.ts';
import { FoundVariables, schemaField, type StructureOptions, variableNameOf } from './found-variables.ts';
import { readConsul, readVault } from './hashicorp.ts';
import { readDoppler, readInfisical } from './hosted-stores.ts';
import { jsonTreeOf } from './json-tree.ts';
import { readKubernetes } from './kubernetes.ts';
import { assertNoSelection } from './selection.ts';
import { fieldOf, hasFields, textOf, type Tree } from './tree.ts';

const exportReaders = [readVault, readParameterStore, readSecretsManager, readConsul, readInfisical, readDoppler, readCompose];

type FlatVariables = Pick<FoundVariables, 'variables' | 'warnings'> & Partial<Pick<FoundVariables, 'secretNames'>>;

/** Reads names and values in JSON or YAML, or the export of a known program. Throws a {@link LineError}. */
export async function parseStructured(
  text: string,
  format: 'json' | 'yaml',
  options: StructureOptions,
): Promise<FoundVariables | FlatVariables> {
  const documents = format === 'json' ? [jsonTreeOf(text)] : (await import('../lazy-yaml.ts')).yamlTreesOf(text);
  const [root, second] = documents;
  const found = new FoundVariables(options);
  if (root === undefined) return found;
  // An object of scalars is never an export, whatever its names are. Earlier versions read only these files.
  if (second === undefined && root.kind === 'object' && [...root.fields.values()].every(({ kind }) => kind === 'scalar')) {
    assertNoSelection(options.select, root.line);
    return flatVariables(root.fields, found, options);
  }
  const encrypted = documents.find((document) => hasFields(fieldOf(document, 'sops'), 'mac'));
  if (encrypted !== undefined) throw new LineError(encrypted.line, "the file is encrypted by SOPS. Decrypt it with 'sops -d'");
  if (readKubernetes(documents, found, options)) return found;
  if (second !== undefined)
    throw new LineError(second.line, 'the file contains more than one document. Import each of them separately');
  if (exportReaders.some((read) => read(root, found, options))) return found;
  if (root.kind !== 'object')
    throw new LineError(root.line, (say) => `expected one object with names and values. ${conversionOf(root, format, say)}`);
  assertNoSelection(options.select, root.line);
  // Without the option, this loop names the first value that is not a string.
  for (const [name, value] of root.fields) found.addNested(name, value, false);
  return found;
}

function flatVariables(fields: ReadonlyMap<string, Tree>, found: FoundVariables, { nested }: StructureOptions): FlatVariables {
  const assignments = new Assignments();
  for (const [name, tree] of fields) {
    if (name === schemaField) found.addNested(name, tree, false);
    else assignments.add(variableNameOf(name, tree.line, nested), textOf(name, tree), tree.line);
  }
  const { variables } = assignments;
  const name = secretFieldOf(fields);
  if (name === null) return { variables, warnings: found.warnings };
  const problem = 'this is a part of an export of AWS, and was read as names and values. Import the whole export instead.';
  const warnings = variables.filter((each) => each.name === name).map((each) => warning(each, problem));
  return { variables, warnings: [...found.warnings, ...warnings], secretNames: new Set([name]) };
}

function conversionOf({ kind }: Tree, format: 'json' | 'yaml', say: Say): string {
  if (kind === 'list') return `Convert a list of names and values with '${format === 'json' ? 'jq' : 'yq'} from_entries'`;
  return format === 'json'
    ? "If a string contains the JSON, unpack it with 'jq -r .'"
    : `For lines with NAME=value, ${say('addFormat')} dotenv`;
}
