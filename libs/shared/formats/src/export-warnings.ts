import { dotenvReaders, misreadersOf } from './dotenv-export.ts';
import type { ExportFormat, RevealedVariable } from './export-format.ts';

const namesShownMax = 20;

/** Names the variables that a usual reader of the format would misread, and a format that works for it. No warning contains a value. */
export function exportWarnings(variables: readonly RevealedVariable[], format: ExportFormat): readonly string[] {
  if (format === 'powershell') return powerShellWarnings(variables);
  if (format !== 'dotenv') return [];
  const misreaders = variables.map(({ name, value }) => misreadersOf(name, value));
  const readersByText = new Map<string, string[]>();
  for (const reader of dotenvReaders) {
    const names = variables.filter((_variable, index) => misreaders[index]!.includes(reader)).map(({ name }) => name);
    if (names.length === 0) continue;
    const advice = reader === 'Next.js' || reader === 'Vite' ? "'env-cli run'" : 'the format json';
    const text = `would misread ${listOf(names)} in the format dotenv. Use ${advice} there.`;
    readersByText.set(text, [...(readersByText.get(text) ?? []), reader]);
  }
  return [...readersByText].map(([text, readers]) => `${listOf(readers)} ${text}`);
}

function powerShellWarnings(variables: readonly RevealedVariable[]): readonly string[] {
  const empty = variables.filter(({ value }) => value === '').map(({ name }) => name);
  const emptyWarning = `PowerShell before 7.5 removes a variable with an empty value: ${listOf(empty)}. Use 'env-cli run' there.`;
  return [...(empty.length === 0 ? [] : [emptyWarning]), ...caseWarnings(variables)];
}

/** Names the variables whose value is lost on Windows, because a later name differs only in case. */
export function caseWarnings(variables: readonly RevealedVariable[]): readonly string[] {
  const last = new Map(variables.map(({ name, value }) => [name.toUpperCase(), value]));
  const lost = variables.filter(({ name, value }) => last.get(name.toUpperCase()) !== value).map(({ name }) => name);
  if (lost.length === 0) return [];
  return [`Windows ignores the case of names, so another variable replaces ${listOf(lost)}. Keep one spelling of each name.`];
}

function listOf(names: readonly string[]): string {
  const shown = names.length > namesShownMax ? [...names.slice(0, namesShownMax), `${names.length - namesShownMax} more`] : names;
  return shown.length === 1 ? shown[0]! : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}
