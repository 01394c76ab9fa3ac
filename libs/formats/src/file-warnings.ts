import { assumedFormat } from './assumed-format.ts';
import type { DotenvVariable } from './dotenv.ts';
import { conversionAdvice } from './foreign-forms.ts';
import { findUnresolved } from './references.ts';
import { endsWithBackslash, textLinesOf } from './text-file.ts';
import type { FileVariable } from './variable-limits.ts';

/** A value that other programs read in another way. */
export interface FileWarning {
  readonly name: string;
  readonly line: number;
  /** Sentences with the next step. They do not contain the value. */
  readonly problem: string;
}

export function warning({ name, line }: FileVariable, problem: string): FileWarning {
  return { name, line, problem };
}

const joinAdvice = 'To join such lines as sh and systemd do, add --format systemd.';

const problems = {
  reference:
    'references such as ${NAME} were not replaced. To replace them with their values, add --resolve-references. To keep them as links, add --templates.',
  'continued line': `a line ends with a backslash, which remains a part of the value. ${joinAdvice}`,
  'escape of properties': String.raw`the backslash of \: \= or \uXXXX remains a part of the value. For a file of Java, add --format properties.`,
} as const;

export function dotenvWarnings(variables: readonly DotenvVariable[]): readonly FileWarning[] {
  return [
    ...findUnresolved(variables).map((variable) => warning(variable, problems.reference)),
    ...variables.flatMap((variable) => (variable.doubt === null ? [] : [warning(variable, problems[variable.doubt])])),
  ];
}

/** Returns a sentence about the format that a file with an error probably has, or null. `isAssumed`: neither an option nor the name gave the format. */
export function formatAdvice(
  file: string,
  format: string,
  { line, isAssumed, isImport }: { readonly line: number; readonly isImport: boolean; readonly isAssumed: boolean },
): string | null {
  if (format === 'json' && /^\s*\{[^\n]*"variables" *: *[[{]/.test(file))
    return isImport ? 'For one environment per line, add --format jsonl.' : "Only 'env-cli import' reads JSON Lines.";
  const conversion = conversionAdvice(file);
  if (conversion !== null || format !== 'dotenv') return conversion;
  for (const before of textLinesOf(file)) {
    if (before.line >= line) break;
    if (before.line === line - 1 && endsWithBackslash(before.text))
      return `Line ${before.line} ends with a backslash. ${joinAdvice}`;
  }
  if (assumedFormat(file) === 'json') return 'For JSON, add --format json.';
  return isAssumed
    ? 'The input was read as dotenv. For another format, add --format yaml, properties, systemd or env-file.'
    : null;
}
