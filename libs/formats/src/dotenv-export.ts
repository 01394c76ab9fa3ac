import { envFileProblem, isUnquotedValue } from '@env-cli/support';

import { FormatError } from './format-error.ts';
import { quotedDotenvAssignment } from './dotenv.ts';
import { isShellName } from './shell-assignment.ts';
import { hasNoncharacter } from './systemd-export.ts';

/** The readers for which {@link misreadersOf} knows the result. test/agent/export-readers.long.test.ts compares it with the real programs. */
export const dotenvReaders = ['Node.js', 'dotenv of npm', 'Next.js', 'Vite', 'python-dotenv', 'sh', 'systemd'] as const;
export type DotenvReader = (typeof dotenvReaders)[number];

/** A character that needs a backslash in double quotes. A `$` before a space or one of these marks starts no reference. */
const escapedPattern = /["\\`]|\$(?![ \n%&,./:;)']|$)/g;

/**
 * Whether a value that ends with a backslash can be written without quotes: a shell must run no part of it as a command, and must join
 * the next line. A shell joins no line after an even number of backslashes, because each pair is an escaped backslash.
 */
function isBareWithBackslash(value: string): boolean {
  const backslashes = value.length - 1 - value.split('').findLastIndex((character) => character !== '\\');
  return backslashes % 2 === 1 && isUnquotedValue(value.replaceAll('\\', ''));
}

/**
 * An assignment for all readers of dotenv files. It has quotes only if the value needs them, and then those that most readers interpret in
 * the same way.
 *
 * A shell needs quotes around a value that ends with a backslash. python-dotenv, godotenv and docker compose reject them. Such a value is
 * therefore written twice. A shell joins both lines: it sets a wrong value first, and the right one by the command after the semicolon.
 * For the libraries, the second line is a comment.
 */
export function formatDotenvAssignment(name: string, value: string): string {
  if (isUnquotedValue(value)) return `${name}=${value}\n`;
  if (isBareWithBackslash(value)) return `${name}=${value}\n#;${name}='${value}' # for sh\n`;
  // sh and systemd need real line breaks. Node.js ends a value at an escaped quote and would read the later lines as variables, so such a value has \n.
  if (value.includes("'") && !/["\r]|\\$/.test(value)) return `${name}="${value.replace(escapedPattern, '\\$&')}"\n`;
  return quotedDotenvAssignment(name, value);
}

/** Whether {@link formatDotenvAssignment} writes a backslash before the closing quote, which most libraries take for an escaped quote. */
export function hasOpenQuote(value: string): boolean {
  return value.endsWith('\\') && !isBareWithBackslash(value);
}

/** The readers that do not get this variable unchanged from {@link formatDotenvAssignment}. */
export function misreadersOf(name: string, value: string): readonly DotenvReader[] {
  const written = formatDotenvAssignment(name, value).slice(name.length + 1);
  const isSingleQuoted = written.startsWith("'");
  const escaped = new Set(written.startsWith('"') ? written.match(/\\./g)?.map((escape) => escape[1]!) : []);
  const hasEscape = (characters: string): boolean => characters.split('').some((character) => escaped.has(character));
  const staysOpen = isSingleQuoted && hasOpenQuote(value);
  const isUnfitForShell = !isShellName(name) || hasEscape('nr');
  // These readers replace references in all quotes, and then `\$` by `$`.
  const expands = (reference: RegExp): boolean =>
    written.startsWith('"')
      ? (written.match(/\\\\\$|\\./g) ?? []).some((escape) => /["\\`]$/.test(escape))
      : staysOpen || value.includes('\\$') || reference.test(value);
  const misreads: Record<DotenvReader, boolean> = {
    'Next.js': expands(/\$\{?\w/),
    Vite: expands(/\$(?:[A-Za-z_]|\{[^{}]+\})/),
    'Node.js': hasEscape('\\"$`r'),
    'dotenv of npm': hasEscape('\\"$`') || staysOpen,
    // It replaces ${NAME} in all quotes.
    'python-dotenv': hasEscape('$`') || staysOpen || (isSingleQuoted && value.includes('\\\\')) || hasBracedReference(value),
    sh: isUnfitForShell,
    systemd: isUnfitForShell || isBareWithBackslash(value) || hasNoncharacter(value),
  };
  return dotenvReaders.filter((reader) => misreads[reader] || value.includes('\0'));
}

function hasBracedReference(value: string): boolean {
  const start = value.indexOf('${');
  return start !== -1 && value.includes('}', start);
}

/** An assignment for `docker run --env-file`, podman and `kubectl --from-env-file`, whose value is all text after the `=`. */
export function formatEnvFileAssignment(name: string, value: string): string {
  const problem = envFileProblem(name, value);
  if (problem === null) return `${name}=${value}\n`;
  throw new FormatError(`${name} cannot be written: ${problem}. Use -o json or 'env-cli run'.`);
}
