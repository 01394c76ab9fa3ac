import { LineError } from './line-error.ts';
import { endOfLine, lineCount } from './text-file.ts';
import { assertVariableName, Assignments, ValueBuilder, type FileVariable } from './variable-limits.ts';

export interface SystemdVariable extends FileVariable {
  /** Whether the value contains a `#` at which a shell would start a comment. */
  readonly hasComment: boolean;
}

/**
 * Parses a file as `EnvironmentFile=` of systemd 254 does (systemd.exec(5)). A backslash at the end of a line joins the next line, and only a whole
 * line can be a comment. Unlike systemd, it accepts `export` before a name, and throws a {@link LineError} for an invalid line, for an open
 * quote and for a name that occurs twice.
 */
export function parseSystemd(file: string): readonly SystemdVariable[] {
  const assignments = new Assignments();
  const commented = new Set<string>();
  for (let at = 0, line = 1; at < file.length;) {
    let end = endOfLine(file, at);
    const head = file.slice(at, end);
    if (!/^[ \t]*(?:[#;]|$)/.test(head)) {
      const equals = head.indexOf('=');
      if (equals === -1) throw new LineError(line, "expected NAME=value: there is no '='");
      const name = head
        .slice(0, equals)
        .trim()
        .replace(/^export\s+/, '');
      assertVariableName(name, line, "the text before the '='");
      const read = valueAt(file, at + equals + 1, line);
      assignments.add(name, read.value, line);
      if (read.hasComment) commented.add(name);
      ({ end } = read);
    }
    const next = end + (file.startsWith('\r\n', end) ? 2 : 1);
    line += lineCount(file.slice(at, next)) - 1;
    at = next;
  }
  return assignments.variables.map((variable) => ({ ...variable, hasComment: commented.has(variable.name) }));
}

/** A value consists of any number of quoted parts, and then a part without quotes. `end`: position of its line break. */
function valueAt(file: string, from: number, line: number): { value: string; end: number; hasComment: boolean } {
  const value = new ValueBuilder(line);
  let at = from;
  for (; isBlank(file[at]) || file[at] === '"' || file[at] === "'"; at++) {
    if (!isBlank(file[at])) at = addQuoted(value, file, at, line);
  }
  let lengthWithoutBlanks = value.length;
  let hasComment = false;
  for (; at < file.length && !isLineBreak(file[at]); at++) {
    const character = file[at]!;
    hasComment ||= character === '#' && isBlank(file[at - 1]);
    if (character !== '\\') value.add(character);
    else if (escapedAt(file, ++at, line) !== '\n') value.add(file[at] ?? '');
    if (!isBlank(character)) lengthWithoutBlanks = value.length;
  }
  return { value: value.text.slice(0, lengthWithoutBlanks), end: at, hasComment };
}

/** Returns the position of the closing quote. */
function addQuoted(value: ValueBuilder, file: string, open: number, line: number): number {
  const quote = file[open]!;
  for (let at = open + 1; at < file.length; at++) {
    const character = file[at]!;
    if (character === quote) return at;
    if (character !== '\\' || quote === "'") {
      value.add(character);
      continue;
    }
    const escaped = escapedAt(file, ++at, line);
    if (escaped !== '\n') value.add('"\\`$'.includes(escaped) ? escaped : character + escaped);
  }
  throw new LineError(line, `the quote ${quote} is not closed`);
}

function escapedAt(file: string, at: number, line: number): string {
  if (file[at] !== '\r') return file[at] ?? '';
  throw new LineError(
    line,
    'a backslash is followed by CR, so systemd does not join the next line. Save the file with LF line breaks',
  );
}

function isBlank(character: string | undefined): boolean {
  return character === ' ' || character === '\t';
}

function isLineBreak(character: string | undefined): boolean {
  return character === '\n' || character === '\r';
}
