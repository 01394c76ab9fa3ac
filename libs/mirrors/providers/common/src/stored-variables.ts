import type { StoredForm } from '@env-cli/mirroring';
import type { ImportedVariable, KeyedHash, StoredObject } from '@env-cli/outbox';
import { decodeUtf8, encodeUtf8, isUtf8 } from '@env-cli/support';

import { blobOf, type ObjectTarget } from './rendering.ts';

/** A target whose keys can be converted back to the names of variables. */
export interface BrowsableTarget extends ObjectTarget {
  readonly names: ObjectTarget['names'] & { variableOf(key: string): string | null };
}

/** The variables in an object, or the reason why it has none. */
type StoredValue = Pick<StoredObject, 'variables' | 'problem'>;

/** Reads the variables in a key, for an import. Null if the value does not consist of variables. */
export function variablesOf(
  target: ObjectTarget,
  variables: readonly string[],
  bytes: Uint8Array,
): readonly ImportedVariable[] | null {
  return valueOf(target, variables, bytes).variables;
}

/**
 * Reads an object that any program can have written. `bytes` is null if the value was not read. `variable` is the name in its stamp, for a store
 * that loses the spelling of names.
 */
export function storedValueOf(
  target: BrowsableTarget,
  key: string,
  bytes: Uint8Array | null,
  variable: string | null = null,
): StoredValue {
  if (bytes === null) return { variables: null };
  if (target.layout === 'blob') return valueOf(target, [], bytes);
  const name = variable ?? target.names.variableOf(key);
  return name === null
    ? unreadable('has no name of a variable where the name template expects one')
    : valueOf(target, [name], bytes);
}

/** The form of an existing object, as a part of its `ObservedKey`. An object that does not consist of variables has none. */
export function formOf(
  { layout }: Pick<ObjectTarget, 'layout'>,
  hash: KeyedHash,
  bytes: Uint8Array,
  storage: Pick<StoredForm, 'attributes' | 'isPlain'> = {},
): { readonly form?: StoredForm } {
  if (layout !== 'blob') return { form: { ...storage, variablesHash: hash(bytes) } };
  const variables = isUtf8(bytes) ? fieldsOf(decodeUtf8(bytes)).variables : null;
  if (variables === null) return {};
  const fields = variables.map((variable) => ({ name: variable.name, type: typeOf(variable) }));
  return { form: { ...storage, fields, variablesHash: hash(blobOf(variables.toSorted((a, b) => (a.name < b.name ? -1 : 1)))) } };
}

function typeOf({ value, isConverted }: ImportedVariable): 'string' | 'number' | 'boolean' {
  if (!isConverted) return 'string';
  return ['true', 'false'].includes(decodeUtf8(value)) ? 'boolean' : 'number';
}

function valueOf(target: ObjectTarget, variables: readonly string[], bytes: Uint8Array): StoredValue {
  if (!isUtf8(bytes)) return unreadable('contains binary data, and a variable needs text in UTF-8');
  if (target.layout === 'blob') return fieldsOf(decodeUtf8(bytes));
  const isEmpty = target.emptyValues === 'replace' && decodeUtf8(bytes) === target.emptyReplacement;
  return { variables: variables.slice(0, 1).map((name) => ({ name, value: isEmpty ? new Uint8Array() : bytes })) };
}

/** A number or boolean as the JSON writes it. A long number would otherwise lose digits. */
class Literal {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

function fieldsOf(text: string): StoredValue {
  const notAnObject = unreadable('is not a JSON object, which the layout blob needs; the layout per-variable reads plain text');
  let parsed: unknown;
  try {
    // Some programs write a byte order mark before the JSON.
    parsed = JSON.parse(text.replace(/^\uFEFF/, ''), (_name, value: unknown, context?: { readonly source?: string }) =>
      typeof value === 'number' || typeof value === 'boolean' ? new Literal(context?.source ?? String(value)) : value,
    );
  } catch {
    return notAnObject;
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed) || parsed instanceof Literal) return notAnObject;
  const variables: ImportedVariable[] = [];
  for (const [name, value] of Object.entries(parsed)) {
    if (typeof value === 'string') variables.push({ name, value: encodeUtf8(value) });
    else if (value instanceof Literal) variables.push({ name, value: encodeUtf8(value.text), isConverted: true });
    else return unreadable(fieldProblem(name, value));
  }
  return { variables };
}

function fieldProblem(name: string, value: unknown): string {
  const kind = value === null ? 'null' : Array.isArray(value) ? 'a list' : 'an object';
  // Another program wrote the name, so it can be any text.
  const field = /^[\w.-]{1,64}$/.test(name) ? `the field ${name}` : 'a field';
  return `has ${kind} in ${field}, and a variable needs a string, a number or a boolean`;
}

function unreadable(problem: string): StoredValue {
  return { variables: null, problem };
}
