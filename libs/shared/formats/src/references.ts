import type { DotenvVariable } from './dotenv.ts';
import { LineError } from './line-error.ts';
import { Assignments, ValueBuilder } from './variable-limits.ts';

/** A `${NAME}`, `${NAME:-default}`, `${NAME-default}` or `$NAME` in a value. */
interface Reference {
  readonly name: string;
  /** Position after the reference. */
  readonly end: number;
  /** The default value, or null. */
  readonly fallback: { readonly text: string; readonly alsoIfEmpty: boolean } | null;
}

/** A `${…}` that is not a {@link Reference}. */
type Unknown = 'unknown';

/** Maximum number of defaults that contain each other. */
const defaultsDepthMax = 16;

/** Returns the variables whose values contain references. docker compose and sh would replace the references. */
export function findUnresolved(variables: readonly DotenvVariable[]): readonly DotenvVariable[] {
  const names = new Set(variables.map(({ name }) => name));
  return variables.filter(({ value, dollars }) => {
    const referenceAt = referencesIn(value);
    return dollars.some((at) => {
      const found = referenceAt(at);
      // `$word` is usually a part of a password, unless a variable has that name.
      return found !== null && (value[at + 1] === '{' || found === 'unknown' || names.has(found.name));
    });
  });
}

/** A value in which `$WORD` remains text. The words can be parts of a password, so no message contains them. */
export interface DollarWords extends Pick<DotenvVariable, 'name' | 'line'> {
  readonly words: readonly string[];
}

/** Number of `$` in one value that {@link findDollarWords} examines. */
const dollarsMax = 64;

/** Finds `$WORD` for which the file has no variable. `onlyEarlier`: later lines do not count. */
export function findDollarWords(variables: readonly DotenvVariable[], onlyEarlier: boolean): readonly DollarWords[] {
  const known = new Set(onlyEarlier ? [] : variables.map(({ name }) => name));
  return variables.flatMap(({ name, line, value, dollars }) => {
    const words = dollars
      .slice(0, dollarsMax)
      .flatMap((at) => (value[at - 1] === '$' ? [] : (bareNameAt(value, at) ?? [])))
      .filter((word) => !known.has(word));
    known.add(name);
    return words.length === 0 ? [] : [{ name, line, words }];
  });
}

function bareNameAt(text: string, dollar: number): string | undefined {
  return /^[A-Za-z_]\w*/.exec(text.slice(dollar + 1))?.[0];
}

export interface ResolvedVariable extends DotenvVariable {
  /** The variables whose values were copied into this one. */
  readonly sources: readonly string[];
  /** The same for empty values, which contain no secret. */
  readonly emptySources: readonly string[];
}

/** Returns `names` and all variables that contain one of their values, also through other variables. */
export function withContainers(names: Iterable<string>, resolved: readonly ResolvedVariable[]): ReadonlySet<string> {
  const all = new Set(names);
  // One pass suffices, because a source is in an earlier line.
  for (const { name, sources } of resolved) if (sources.some((source) => all.has(source))) all.add(name);
  return all;
}

/** Like {@link withContainers}, but an empty value counts as a part too. */
export function withUsers(names: Iterable<string>, resolved: readonly ResolvedVariable[]): ReadonlySet<string> {
  return withContainers(
    names,
    resolved.map((each) => ({ ...each, sources: [...each.sources, ...each.emptySources] })),
  );
}

/**
 * Replaces references by the values of earlier lines. `$NAME` without braces remains unchanged if no earlier line sets the variable. Throws a
 * {@link LineError} for a `${NAME}` that has neither a value nor a default, and if the result exceeds the limit of a request. The variables of
 * this process are not used.
 */
export function resolveReferences(variables: readonly DotenvVariable[]): readonly ResolvedVariable[] {
  const values = new Map<string, string>();
  const assignments = new Assignments();
  return variables.map((variable) => {
    const { name, value, line, dollars } = variable;
    const result = new ValueBuilder(line);
    const sources = new Set<string>();
    expandReferences(value, dollars, { values, sources, name, line, result, depth: 0 });
    const { text } = result;
    assignments.add(name, text, line);
    values.set(name, text);
    const sourcesThatAre = (empty: boolean): string[] => [...sources].filter((each) => (values.get(each) === '') === empty);
    return { ...variable, value: text, dollars: [], sources: sourcesThatAre(false), emptySources: sourcesThatAre(true) };
  });
}

interface Scope {
  readonly values: ReadonlyMap<string, string>;
  readonly sources: Set<string>;
  readonly name: string;
  readonly line: number;
  readonly result: ValueBuilder;
  readonly depth: number;
}

function expandReferences(text: string, dollars: Iterable<number>, scope: Scope): void {
  const { result, depth, line } = scope;
  if (depth > defaultsDepthMax) throw new LineError(line, `${scope.name} has more than ${defaultsDepthMax} nested defaults`);
  const referenceAt = referencesIn(text);
  let copiedUpTo = 0;
  for (const at of dollars) {
    const reference = at < copiedUpTo ? null : referenceAt(at);
    if (reference === null) continue;
    // The message does not contain the reference, because it may be a part of a password.
    if (reference === 'unknown') {
      throw new LineError(
        line,
        `${scope.name} contains a \${…} that is neither \${NAME} nor \${NAME:-default}. Quote the value with '…'`,
      );
    }
    const { name, end, fallback } = reference;
    const value = scope.values.get(name);
    if (value !== undefined && !(value === '' && fallback?.alsoIfEmpty === true)) scope.sources.add(name);
    result.add(text.slice(copiedUpTo, at));
    if (value !== undefined && !(value === '' && fallback?.alsoIfEmpty === true)) result.add(value);
    else if (fallback !== null) expandReferences(fallback.text, allDollars(fallback.text), { ...scope, depth: depth + 1 });
    else if (text[at + 1] !== '{') result.add(text.slice(at, end));
    else throw new LineError(line, `${scope.name} refers to a variable that no earlier line sets. Write \${NAME:-default}`);
    copiedUpTo = end;
  }
  result.add(text.slice(copiedUpTo));
}

function* allDollars(text: string): Generator<number> {
  for (let at = text.indexOf('$'); at !== -1; at = text.indexOf('$', at + 1)) yield at;
}

/** Returns a function that reads the reference at a `$`. That returns null if the `$` is an ordinary character. */
function referencesIn(text: string): (at: number) => Reference | Unknown | null {
  let closings: Int32Array | null = null;
  return (at) => {
    if (text[at + 1] !== '{') {
      const name = bareNameAt(text, at);
      return name === undefined ? null : { name, end: at + 1 + name.length, fallback: null };
    }
    const close = (closings ??= closingBraces(text))[at + 1]!;
    if (close === 0) return null;
    const inner = text.slice(at + 2, close);
    const [head, name, operator] = /^([A-Za-z_][A-Za-z0-9_]*)(?:(:?-)|$)/.exec(inner) ?? [];
    if (name === undefined) return 'unknown';
    const fallback = operator === undefined ? null : { text: inner.slice(head!.length), alsoIfEmpty: operator === ':-' };
    return { name, end: close + 1, fallback };
  };
}

/** For each `{`, the position of the matching brace, or 0. A search for each of them would take quadratic time. */
function closingBraces(text: string): Int32Array {
  const closings = new Int32Array(text.length);
  const open: number[] = [];
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '{') open.push(at);
    else if (text[at] === '}' && open.length > 0) closings[open.pop()!] = at;
  }
  return closings;
}
