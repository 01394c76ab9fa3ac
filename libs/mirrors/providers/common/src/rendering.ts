import type { MirrorLayout } from '@env-cli/mirroring';
import { jsonString, type PlainVariable, type RenderedKey } from '@env-cli/outbox';
import { decodeUtf8, encodeUtf8, isUtf8 } from '@env-cli/support';

/** The names of a mirror's objects in a store. */
export interface ObjectNames {
  /** The key of a variable. For the layout `blob`, the key of all variables. */
  key(environment: string, variable: string): string;
  /** Why the keys of an environment would be ambiguous; null if they are not. */
  problem?(environment: string): string | null;
}

/** How a mirror names and writes the objects of a store. */
export interface ObjectTarget {
  readonly layout: MirrorLayout;
  readonly names: ObjectNames;
  /** What happens to an empty value that the store does not accept. */
  readonly emptyValues: 'refuse' | 'skip' | 'replace';
  readonly emptyReplacement: string;
  /** What happens to another value, or a name, that the store does not accept. */
  readonly unfitValues: 'refuse' | 'skip';
}

/** What a store accepts. */
export interface StoreRules {
  nameProblem(name: string): string | null;
  valueProblem(bytes: Uint8Array): string | null;
  /** Why the store does not accept a variable in an object with a whole environment; null if it does. Absent: only the object has limits. */
  variableProblem?(name: string, bytes: Uint8Array, secret: boolean): string | null;
  /**
   * How the store keeps a variable, for example its type. The attributes are part of the comparison. Empty if there is only one
   * way.
   */
  attributes(secret: boolean): string;
}

/**
 * Converts an environment to keys. Names and values that the store does not accept are refused or skipped, as the mirror says.
 */
export function render(
  target: ObjectTarget,
  rules: StoreRules,
  environment: string,
  variables: readonly PlainVariable[],
): readonly RenderedKey[] {
  return target.layout === 'blob'
    ? [renderBlob(target, rules, environment, variables)]
    : variables.map((variable) => renderVariable(target, rules, environment, variable));
}

function renderVariable(target: ObjectTarget, rules: StoreRules, environment: string, variable: PlainVariable): RenderedKey {
  const { name } = variable;
  const key = target.names.key(environment, name);
  const empty = variable.value.length === 0;
  const bytes = empty && target.emptyValues === 'replace' ? encodeUtf8(target.emptyReplacement) : variable.value;
  const reason =
    target.names.problem?.(environment) ??
    rules.nameProblem(key) ??
    (isUtf8(bytes) ? rules.valueProblem(bytes) : 'the value is not valid UTF-8');
  if (reason === null) {
    return { key, variables: [name], content: { kind: 'value', bytes, attributes: rules.attributes(variable.secret) } };
  }
  const skipped = empty ? target.emptyValues === 'skip' : target.unfitValues === 'skip';
  return {
    key,
    variables: [name],
    content: { kind: 'refused', reason: 'the store does not accept it', refusals: [{ variable: name, reason }], skipped },
  };
}

function renderBlob(
  target: ObjectTarget,
  rules: StoreRules,
  environment: string,
  variables: readonly PlainVariable[],
): RenderedKey {
  const key = target.names.key(environment, '');
  const sorted = variables.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const names = sorted.map(({ name }) => name);
  const refused = (reason: string, refusals: { variable: string; reason: string }[] = []): RenderedKey => ({
    key,
    variables: names,
    content: { kind: 'refused', reason, refusals, skipped: target.unfitValues === 'skip' },
  });
  const refusals = sorted.flatMap(({ name, value, secret }) => {
    const reason = isUtf8(value) ? (rules.variableProblem?.(name, value, secret) ?? null) : 'the value is not valid UTF-8';
    return reason === null ? [] : [{ variable: name, reason }];
  });
  if (refusals.length > 0) return refused('it is unchanged, because the store does not accept a variable', refusals);
  const bytes = blobOf(sorted);
  const reason = rules.nameProblem(key) ?? rules.valueProblem(bytes);
  if (reason !== null) {
    const largest = sorted.toSorted((a, b) => b.value.length - a.value.length)[0];
    const which =
      largest === undefined
        ? []
        : [{ variable: largest.name, reason: `${reason} (this is the largest variable, with ${largest.value.length} bytes)` }];
    return refused('the store does not accept the environment as one object', which);
  }
  return {
    key,
    variables: names,
    content: { kind: 'value', bytes, attributes: rules.attributes(sorted.some(({ secret }) => secret)) },
  };
}

/** A JSON object with the variables in their order. */
export function blobOf(variables: readonly Pick<PlainVariable, 'name' | 'value'>[]): Uint8Array {
  const fields = variables.map(({ name, value }) => `${jsonString(name)}:${jsonString(decodeUtf8(value))}`);
  return encodeUtf8(`{${fields.join(',')}}`);
}
