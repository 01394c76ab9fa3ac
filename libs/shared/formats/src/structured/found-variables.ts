import { isUtf8 } from '@env-cli/support';

import { decodeBase64, decodeUnicode } from '../encodings.ts';
import type { FoundWarning } from '../file-warnings.ts';
import { LineError } from '../line-error.ts';
import type { Wording } from '../option-words.ts';
import { assertVariableName, Assignments, type FileVariable } from '../variable-limits.ts';
import { jsonOf, textOf, type Tree } from './tree.ts';

export interface StructureOptions {
  /** What a list or an object becomes: a variable for each of its values, or one variable with JSON. By default, it is refused. */
  readonly nested?: 'flatten' | 'json' | undefined;
  /** The part of an export to read: a service of Compose, the name of Kubernetes objects, or a folder of paths. */
  readonly select?: string | undefined;
}

/** Adds the variables of a document and returns true, if the document has the form of one program. Throws a {@link LineError}. */
export type ExportReader = (root: Tree, found: FoundVariables, options: StructureOptions) => boolean;

export const schemaField = '$schema';

const nestedAdvice: Wording = (say) => `. For names such as A__B, ${say('addFlatten')}. To keep it as JSON, ${say('addJson')}`;

/** In the settings of .NET, a colon separates levels. Throws a {@link LineError} for an invalid name. */
export function variableNameOf(key: string, line: number, nested: StructureOptions['nested']): string {
  const name = key.replaceAll(':', '__');
  assertVariableName(name, line, `'${key}'`);
  if (name === key || nested === 'flatten') return name;
  throw new LineError(line, (say) => `'${key}' is not a valid variable name. For the name ${name}, ${say('addFlatten')}`);
}

/** The variables of a structured file, with their marks. Each method throws a {@link LineError} for an invalid variable. */
export class FoundVariables {
  readonly secretNames = new Set<string>();
  readonly jsonNames = new Set<string>();
  readonly warnings: FoundWarning[] = [];
  readonly #assignments = new Assignments();
  readonly #skipped = new Assignments();
  readonly #nested: StructureOptions['nested'];

  constructor({ nested }: StructureOptions) {
    this.#nested = nested;
  }

  get variables(): readonly FileVariable[] {
    return this.#assignments.variables;
  }

  add({ name: key, value, line }: FileVariable, isSecret: boolean): void {
    const name = variableNameOf(key, line, this.#nested);
    if (value.includes('\0'))
      throw new LineError(line, `${name} contains a zero byte, which environment variables do not support`);
    this.#assignments.add(name, value, line);
    if (isSecret) this.secretNames.add(name);
  }

  addText(name: string, tree: Tree, isSecret: boolean): void {
    this.add({ name, value: textOf(name, tree), line: tree.line }, isSecret);
  }

  addBase64(name: string, tree: Tree, isSecret: boolean): void {
    const { line } = tree;
    const bytes = decodeBase64(tree.kind === 'null' ? '' : textOf(name, tree));
    if (bytes === null) throw new LineError(line, `${name} is not base64. Encode the value, or export it again`);
    if (!isUtf8(bytes) || bytes.includes(0))
      throw new LineError(line, `${name} contains binary data. Remove it from the file, and store its base64 with 'env-cli set'`);
    this.add({ name, value: decodeUnicode(bytes, 'utf-8', { keepsMark: true }), line }, isSecret);
  }

  /** Adds a value that can be a list or an object. */
  addNested(name: string, tree: Tree, isSecret: boolean): void {
    const { line } = tree;
    if (name === schemaField) return this.skip(name, line, 'it describes the file for editors.');
    if (this.#nested === undefined || tree.kind === 'scalar' || tree.kind === 'invalid')
      return this.add({ name, value: textOf(name, tree, nestedAdvice), line }, isSecret);
    if (this.#nested === 'json') {
      this.jsonNames.add(name);
      return this.add({ name, value: jsonOf(name, tree), line }, isSecret);
    }
    const children = tree.kind === 'list' ? [...tree.items.entries()] : tree.kind === 'object' ? [...tree.fields] : [];
    if (children.length === 0) this.skip(name, line, 'it is null, or an empty list or object.');
    for (const [key, child] of children) this.addNested(`${name}__${key}`, child, isSecret);
  }

  /** Reports a name without a value. These names have the same limits as variables. */
  skip(name: string, line: number, reason: string): void {
    this.#skipped.add(name, '', line);
    this.warnings.push({ name, line, problem: `not imported, because ${reason}` });
  }
}
