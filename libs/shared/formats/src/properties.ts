import { LineError } from './line-error.ts';
import { endsWithBackslash, textLinesOf } from './text-file.ts';
import { assertVariableName, Assignments, ValueBuilder, type FileVariable } from './variable-limits.ts';

const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

/**
 * Parses a file as `java.util.Properties` does. Throws a {@link LineError} for an invalid escape. Unlike Java, it also throws for a name that
 * occurs twice or is no variable name.
 */
export function parseProperties(text: string): readonly FileVariable[] {
  const assignments = new Assignments();
  for (const { entry, line } of entriesOf(text)) {
    let end = 0;
    while (end < entry.length && !'=: \t\f'.includes(entry[end]!)) end += entry[end] === '\\' ? 2 : 1;
    const name = unescaped(entry.slice(0, end), line);
    assertVariableName(name, line, 'the key');
    assignments.add(name, unescaped(entry.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, ''), line), line);
  }
  return assignments.variables;
}

/** Omits comments and blank lines, and joins a line that ends with a backslash with the next one. */
function* entriesOf(text: string): Generator<{ readonly entry: string; readonly line: number }> {
  let open: { readonly entry: ValueBuilder; readonly line: number } | null = null;
  for (const { text: whole, line } of textLinesOf(text)) {
    const part = whole.replace(/^[ \t\f]+/, '');
    if (open === null && /^(?:[#!]|\\?$)/.test(part)) continue;
    open ??= { entry: new ValueBuilder(line), line };
    const isContinued = endsWithBackslash(part);
    open.entry.add(isContinued ? part.slice(0, -1) : part);
    if (isContinued) continue;
    yield { entry: open.entry.text, line: open.line };
    open = null;
  }
  if (open !== null) yield { entry: open.entry.text, line: open.line };
}

function unescaped(text: string, line: number): string {
  const value = new ValueBuilder(line);
  let at = 0;
  for (let backslash = text.indexOf('\\'); backslash !== -1; backslash = text.indexOf('\\', at)) {
    value.add(text.slice(at, backslash));
    const letter = text[backslash + 1] ?? '';
    at = backslash + (letter === 'u' ? 6 : 2);
    value.add(letter === 'u' ? characterOf(text.slice(backslash + 2, at), line) : (escapes[letter] ?? letter));
  }
  value.add(text.slice(at));
  return value.text;
}

function characterOf(digits: string, line: number): string {
  if (/^[0-9a-f]{4}$/i.test(digits)) return String.fromCharCode(Number.parseInt(digits, 16));
  throw new LineError(line, String.raw`\u needs four hexadecimal digits. Write a backslash as \\`);
}
