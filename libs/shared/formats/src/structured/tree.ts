import { unreachable } from '@env-cli/support';

import { LineError } from '../line-error.ts';
import { textIn, type Wording } from '../option-words.ts';

/** A value of JSON or YAML. The line of a field is that of its name. */
export type Tree = { readonly line: number } &
  /** `literal`: the JSON of a scalar that is not a string, such as a number. */
  (
    | { readonly kind: 'scalar'; readonly text: string; readonly literal?: string }
    | { readonly kind: 'list'; readonly items: readonly Tree[] }
    | { readonly kind: 'object'; readonly fields: ReadonlyMap<string, Tree> }
    /** An error only if a variable needs the value. `problem` continues a sentence that starts with a name. */
    | { readonly kind: 'null' | 'invalid'; readonly problem: string }
  );

export function fieldOf(tree: Tree | undefined, name: string): Tree | undefined {
  return tree?.kind === 'object' ? tree.fields.get(name) : undefined;
}

export function hasFields(tree: Tree | undefined, ...names: readonly string[]): boolean {
  return names.every((name) => fieldOf(tree, name) !== undefined);
}

/** Returns the string of a field, if it is a scalar. */
export function textAt(tree: Tree | undefined, name: string): string | undefined {
  const field = fieldOf(tree, name);
  return field?.kind === 'scalar' ? field.text : undefined;
}

/** Also true for a name of YAML with nothing after its colon. */
export function isNull(tree: Tree): boolean {
  return tree.kind === 'null' || (tree.kind === 'scalar' && tree.literal === 'null');
}

export function requiredField(tree: Tree, name: string): Tree {
  const field = fieldOf(tree, name);
  if (field === undefined) throw new LineError(tree.line, `the entry has no field ${name}. Export all fields, with the values`);
  return field;
}

export function requiredText(tree: Tree, name: string): string {
  return textOf(name, requiredField(tree, name));
}

/** Returns the fields of an optional object. Throws a {@link LineError} for another kind of value. */
export function fieldsAt(tree: Tree, name: string): ReadonlyMap<string, Tree> {
  const field = fieldOf(tree, name);
  if (field === undefined || isNull(field)) return new Map();
  if (field.kind === 'object') return field.fields;
  throw new LineError(field.line, `${name} ${field.kind === 'invalid' ? field.problem : 'must contain names and values'}`);
}

/** Returns the items of a list whose first item has these fields, or null. */
export function recordsOf(tree: Tree | undefined, ...names: readonly string[]): readonly Tree[] | null {
  return tree?.kind === 'list' && hasFields(tree.items[0], ...names) ? tree.items : null;
}

/** Throws a {@link LineError} unless the value is a scalar. `advice` follows the message for a list or an object. */
export function textOf(name: string, tree: Tree, advice: Wording = ''): string {
  if (tree.kind === 'scalar') return tree.text;
  if ('problem' in tree) throw new LineError(tree.line, `${name} ${tree.problem}`);
  const kind = tree.kind === 'list' ? 'a list' : 'an object';
  throw new LineError(tree.line, (say) => `${name} is ${kind}, not a string${textIn(advice, say)}`);
}

/** Returns compact JSON, in which numbers keep all their digits. */
export function jsonOf(name: string, tree: Tree): string {
  switch (tree.kind) {
    case 'scalar':
      return tree.literal ?? JSON.stringify(tree.text);
    case 'list':
      return `[${tree.items.map((item) => jsonOf(name, item)).join(',')}]`;
    case 'object':
      return `{${[...tree.fields].map(([key, field]) => `${JSON.stringify(key)}:${jsonOf(name, field)}`).join(',')}}`;
    case 'null':
      return 'null';
    case 'invalid':
      throw new LineError(tree.line, `a value in ${name} ${tree.problem}`);
    default:
      return unreachable(tree);
  }
}
