import { withCommentLine } from './line-comments.ts';
import { LineError } from './line-error.ts';
import { shellCarriageReturn } from './shell-assignment.ts';
import { endOfLine, endsWithBackslash, lineCount } from './text-file.ts';
import {
  assertVariableName,
  Assignments,
  requestBytesMax,
  tooManyBytes,
  ValueBuilder,
  type FileVariable,
} from './variable-limits.ts';

interface ParsedValue {
  readonly value: string;
  /** Positions in the value of each `$` that is neither escaped nor in single quotes. A reference can start there. */
  readonly dollars: readonly number[];
  /** A sign that the file has another format, in which a backslash of this value has a meaning. */
  readonly doubt: 'continued line' | 'escape of properties' | null;
}

/** One variable of a dotenv file. */
export interface DotenvVariable extends FileVariable, ParsedValue {
  /** The value as the file has it: with its quotes, or else with the spaces before it. */
  readonly written: string;
  /** Whether the line starts with `export` or `declare -x`. */
  readonly isExported: boolean;
  /** The comment lines directly above the assignment, as one line. */
  readonly comment: string;
}

const doubleEscapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '\\': '\\', '"': '"', $: '$', '`': '`' };

/** Single quotes cannot contain these characters. Shells close the quotes, write the character in another way, and open the quotes again. */
const singleQuoteJoins = [
  [String.raw`\''`, "'"],
  [`"'"'`, "'"],
  [shellCarriageReturn.slice(1), '\r'],
] as const;

/**
 * Parses a dotenv file: lines of the form `NAME=value` or `export NAME=value`, blank lines and `#` comments.
 *
 * - A value without quotes ends at the end of the line, or at a `#` after a space. Spaces around the value are removed.
 * - Single quotes and backquotes have no escapes. Double quotes support `\n \r \t \\ \" \$`, and keep any other backslash. All quotes can
 *   contain line breaks. `'it'\''s'` has the same meaning as in a shell.
 * - References such as `${NAME}` are not expanded. See `references.ts`.
 * - Lines end with LF, CRLF or CR. In quotes, CRLF becomes LF.
 *
 * Throws a {@link LineError} for the first invalid line, for a name that occurs twice, past a limit, and for a `#` that could start the value or a
 * comment, because other programs disagree on its meaning.
 */
export function parseDotenv(text: string): readonly DotenvVariable[] {
  const source = withLineFeeds(text.replace(/^\uFEFF/, ''));
  const variables: DotenvVariable[] = [];
  const assignments = new Assignments();
  let line = 1;
  let at = 0;
  let comment = '';
  while (at < source.length) {
    const end = endOfLine(source, at);
    const whole = source.slice(at, end).trim();
    if (whole === '' || whole.startsWith('#')) {
      comment = withCommentLine(comment, whole);
      at = end + 1;
      line++;
      continue;
    }
    const { name, from } = parseAssignment(source.slice(at, end), line);
    const { next, ...read } = parseValueAt(source, at + from, line);
    assignments.add(name, read.value, line);
    // Exports before version 0.9.0 have this comment after a value that really ends with a backslash.
    const doubt = source.startsWith(`#;${name}=`, next) ? null : read.doubt;
    variables.push({ name, line, ...read, doubt, comment, isExported: /^(?:export|declare -x)\s+[^\s=]/.test(whole) });
    comment = '';
    line += lineCount(source.slice(at, next)) - 1;
    at = next;
  }
  return variables;
}

/** CR is a line break only if the file has no other line breaks. Otherwise it can be a character of a quoted value. */
function withLineFeeds(text: string): string {
  const source = text.replaceAll('\r\n', '\n');
  return source.includes('\n') ? source : source.replaceAll('\r', '\n');
}

/** Returns the name of an assignment, and the position of the value in the line. */
function parseAssignment(text: string, line: number): { name: string; from: number } {
  const equals = text.indexOf('=');
  if (equals === -1) throw new LineError(line, "expected NAME=value: there is no '='");
  const name = text
    .slice(0, equals)
    .trim()
    .replace(/^(?:export|declare -x)\s+/, '');
  assertVariableName(name, line, "the text before the '='");
  return { name, from: equals + 1 };
}

/** Returns the value after a `=`, and the start of the next line. */
function parseValueAt(
  source: string,
  after: number,
  line: number,
): ParsedValue & { readonly written: string; readonly next: number } {
  const lineEnd = endOfLine(source, after);
  const rawValue = source.slice(after, lineEnd);
  const at = after + rawValue.length - rawValue.trimStart().length;
  const quote = source[at];
  if (at === lineEnd || (quote !== '"' && quote !== "'" && quote !== '`')) {
    const bare = assertNoZeroByte(parseBareValue(rawValue, line), line);
    return { ...bare, written: bare.value && source.slice(after, at) + bare.value, next: lineEnd + 1 };
  }
  const { end, ...read } =
    quote === '"' ? parseDoubleQuoted(source, at + 1, line) : parseLiteralQuoted(source, at + 1, quote, line);
  const restEnd = endOfLine(source, end);
  const rest = source.slice(end, restEnd).trim();
  if (rest !== '' && !rest.startsWith('#')) {
    const endLine = line + lineCount(source.slice(at, end)) - 1;
    throw new LineError(endLine, `unexpected text after the closing ${quote}`);
  }
  return { ...assertNoZeroByte(read, line), written: source.slice(at, end), next: restEnd + 1 };
}

function parseBareValue(rawValue: string, line: number): ParsedValue {
  if (/^\s+#\S|^#\s+\S/.test(rawValue)) {
    throw new LineError(line, 'the # can start the value or a comment. Quote the value, or write the comment on a separate line');
  }
  const comment = rawValue.search(/\s#/);
  const value = (comment === -1 ? rawValue : rawValue.slice(0, comment)).trim();
  if (/^\$'.*'$/.test(value)) throw new LineError(line, `only bash supports $'…'. Use "…"`);
  if (value.length > requestBytesMax) throw new LineError(line, tooManyBytes);
  const dollars: number[] = [];
  for (let at = value.indexOf('$'); at !== -1; at = value.indexOf('$', at + 1)) if (value[at - 1] !== '\\') dollars.push(at);
  const hasEscape = /\\(?:[:=]|u[0-9a-f]{4})/i.test(value);
  return {
    value,
    dollars,
    doubt: hasEscape ? 'escape of properties' : endsWithBackslash(rawValue) && comment === -1 ? 'continued line' : null,
  };
}

function parseLiteralQuoted(source: string, from: number, quote: string, line: number): ParsedValue & { readonly end: number } {
  const value = new ValueBuilder(line);
  for (let at = from; ;) {
    const close = source.indexOf(quote, at);
    if (close === -1) throw new LineError(line, `the quote ${quote} is not closed`);
    value.add(source.slice(at, close));
    const join = quote === "'" ? singleQuoteJoins.find(([rawValue]) => source.startsWith(rawValue, close + 1)) : undefined;
    if (join === undefined) return { value: value.text, dollars: [], doubt: null, end: close + 1 };
    value.add(join[1]);
    at = close + 1 + join[0].length;
  }
}

function parseDoubleQuoted(source: string, from: number, line: number): ParsedValue & { readonly end: number } {
  const value = new ValueBuilder(line);
  const dollars: number[] = [];
  let doubt: ParsedValue['doubt'] = null;
  for (let at = from; at < source.length; at++) {
    const character = source[at]!;
    if (character === '"') return { value: value.text, dollars, doubt, end: at + 1 };
    const escaped = character === '\\' ? doubleEscapes[source[at + 1] ?? ''] : undefined;
    if (escaped !== undefined) at++;
    else if (character === '$') dollars.push(value.length);
    else if (character === '\\' && source[at + 1] === '\n') doubt = 'continued line';
    value.add(escaped ?? character);
  }
  throw new LineError(line, 'the quote " is not closed');
}

function assertNoZeroByte(read: ParsedValue, line: number): ParsedValue {
  if (read.value.includes('\0'))
    throw new LineError(line, 'the value contains a zero byte, which environment variables do not support');
  return read;
}

/** Formats an assignment that {@link parseDotenv} can read, with quotes that most other programs interpret in the same way. */
export function quotedDotenvAssignment(name: string, value: string): string {
  if (!value.includes("'") && !value.includes('\r')) return `${name}='${value}'\n`;
  if (!/["$`\\\r]/.test(value)) return `${name}="${value}"\n`;
  const escaped = value
    .replace(/[\\"$`]/g, '\\$&')
    .replace(/\r/g, '\\r')
    .replace(/\n/g, '\\n');
  return `${name}="${escaped}"\n`;
}
