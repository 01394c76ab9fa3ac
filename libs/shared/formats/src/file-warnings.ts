import { assumedFormat } from './assumed-format.ts';
import { hasDoubledDollar } from './compose-dollars.ts';
import type { DotenvVariable } from './dotenv.ts';
import { conversionAdvice } from './foreign-forms.ts';
import type { Say, StructureOption, Wording } from './option-words.ts';
import { findDollarWords, findUnresolved } from './references.ts';
import { assignmentsAdvice, commandAdvice, shellProblemOf } from './shell-code.ts';
import { endsWithBackslash, textLinesOf } from './text-file.ts';
import type { FileVariable } from './variable-limits.ts';
import { hasVercelHeader, vercelValuesOf } from './vercel.ts';

/** A value that other programs read in another way. */
export interface FileWarning {
  readonly name: string;
  readonly line: number;
  /** Sentences with the next step. They do not contain the value. */
  readonly problem: string;
  /** Set if readers of dotenv files get different values, so that only the user knows which one is meant. */
  readonly isAmbiguous?: true;
  /** Set if the value has a reference that was not replaced. */
  readonly isReference?: true;
  /** The options that the problem names. Absent if there are none. */
  readonly options?: readonly StructureOption[];
}

/** A warning before it gets the words of a program. */
export interface FoundWarning extends Omit<FileWarning, 'problem' | 'options'> {
  readonly problem: Wording;
}

export function warning({ name, line }: Pick<FileVariable, 'name' | 'line'>, problem: Wording): FoundWarning {
  return { name, line, problem };
}

const joinAdvice = (say: Say): string => `To join such lines as sh and systemd do, ${say('addFormat')} systemd.`;
const vercelAdvice = (say: Say): string => `For a file of 'vercel env pull', ${say('addFormat')} vercel.`;

const problems = {
  reference:
    'references such as ${NAME} can be meant as text. To replace them with their values, add --resolve-references. To keep them as links, add --templates.',
  'continued line': (say) => `a line ends with a backslash, which remains a part of the value. ${joinAdvice(say)}`,
  'escape of properties': (say) =>
    String.raw`the backslash of \: \= or \uXXXX remains a part of the value. For a file of Java, ${say('addFormat')} properties.`,
  dollars: (say) =>
    `$$ remains $$. To read it as $, as Compose does, ${say('addFormat')} compose-env. For text, quote the value with '…'.`,
  escapedDollar: String.raw`the backslash of \$ remains a part of the value, although Next.js and Vite remove it. To get only $, quote the value with "…".`,
  outside: "a $NAME remains text, although a shell or Compose would replace it. Write its value, or quote the value with '…'.",
  vercel: (say) => `a backslash or a quote was read as in dotenv, but Vercel escapes only line breaks. ${vercelAdvice(say)}`,
} satisfies Record<string, Wording>;

export function dotenvWarnings(variables: readonly DotenvVariable[]): readonly FoundWarning[] {
  return [
    ...findUnresolved(variables).map((variable) => ({ ...warning(variable, problems.reference), isReference: true as const })),
    ...variables.flatMap((variable) => (variable.doubt === null ? [] : [warning(variable, problems[variable.doubt])])),
  ];
}

/** The programs for which a dotenv file can have been written. */
interface Origin {
  readonly file: string;
  readonly isShell: boolean;
  readonly isCompose: boolean;
  readonly hasTemplates: boolean;
}

/** Warnings about values that a shell, Compose or Vercel means in another way. `variables` still have their references. */
export function originWarnings(
  variables: readonly DotenvVariable[],
  { file, isShell, isCompose, hasTemplates }: Origin,
): readonly FoundWarning[] {
  if (!isCompose && hasVercelHeader(file)) return vercelWarnings(variables, file);
  const referring = new Set(findUnresolved(variables));
  const outside = new Set(findDollarWords(variables, false).map(({ name }) => name));
  return variables.flatMap((each) => {
    const isExpanded = isShell || isCompose || each.isExported;
    const found = [
      shellProblemOf(each, isShell) ?? (keepsEscapedDollar(each, isExpanded) ? problems.escapedDollar : null),
      hasDoubledDollar(each, hasTemplates) ? problems.dollars : null,
      isExpanded && outside.has(each.name) && !referring.has(each) ? problems.outside : null,
    ];
    return found.filter((problem) => problem !== null).map((problem) => warning(each, problem));
  });
}

/** Double quotes remove the backslash. In a file for a shell or Compose, single quotes keep it on purpose. */
function keepsEscapedDollar({ written, value }: DotenvVariable, isExpanded: boolean): boolean {
  return value.includes('\\$') && !written.startsWith('"') && !(isExpanded && written.startsWith("'"));
}

/** It compares each line separately, because a file that was edited after the download can have other lines too. */
function vercelWarnings(variables: readonly DotenvVariable[], file: string): readonly FoundWarning[] {
  const byLine = new Map(variables.map((each) => [each.line, each]));
  const warnings: FoundWarning[] = [];
  for (const { text, line } of textLinesOf(file)) {
    const variable = byLine.get(line);
    const meant = variable && vercelValuesOf(text)?.get(variable.name);
    if (meant !== undefined && meant !== variable!.value) warnings.push(warning(variable!, problems.vercel));
  }
  return warnings;
}

/** Returns a sentence about the format that a file with an error probably has, or null. `isAssumed`: neither an option nor the name gave the format. */
export function formatAdvice(
  file: string,
  format: string,
  {
    line,
    isAssumed,
    isImport,
    isShell,
  }: { readonly line: number; readonly isShell: boolean; readonly isImport: boolean; readonly isAssumed: boolean },
): Wording | null {
  if (format === 'json' && /^\s*\{[^\n]*"variables" *: *[[{]/.test(file))
    return isImport
      ? (say) => `For one environment per line, ${say('addFormat')} jsonl.`
      : "Only 'env-cli import' reads JSON Lines.";
  const conversion = conversionAdvice(file);
  if (conversion !== null || format !== 'dotenv') return conversion;
  if (hasVercelHeader(file) && vercelValuesOf(file) !== null) return vercelAdvice;
  let failed = '';
  for (const before of textLinesOf(file)) {
    failed = before.text;
    if (before.line >= line) break;
    if (before.line === line - 1 && endsWithBackslash(before.text))
      return (say) => `Line ${before.line} ends with a backslash. ${joinAdvice(say)}`;
  }
  if (/["'][\s;]+(?:export )?\w+=/.test(failed)) return assignmentsAdvice;
  if (failed.includes('$(') || (isShell && !/^\s*(?:export\s+)?\w+=/.test(failed)))
    return `env-cli runs no code of a shell, so keep only lines with NAME=value. ${commandAdvice}`;
  if (vercelValuesOf(file) !== null) return vercelAdvice;
  if (assumedFormat(file) === 'json') return (say) => `For JSON, ${say('addFormat')} json.`;
  return isAssumed
    ? (say) => `The input was read as dotenv. For another format, ${say('addFormat')} yaml, properties, systemd or env-file.`
    : null;
}
