import { LineError } from './line-error.ts';
import { textLinesOf } from './text-file.ts';
import { assertVariableName, Assignments, type FileVariable } from './variable-limits.ts';

/** Twice the limit of a value in the cluster, because an escape has two characters. */
const lineCharactersMax = 512 * 1024;

export function hasVercelHeader(file: string): boolean {
  return /^\uFEFF?# Created by Vercel CLI/.test(file);
}

/** Parses a file of `vercel env pull`, which puts each value in double quotes and escapes only line breaks. Throws a {@link LineError}. */
export function parseVercel(file: string): readonly FileVariable[] {
  const assignments = new Assignments();
  for (const { text, line } of textLinesOf(file)) {
    if (/^\s*(?:#|$)/.test(text)) continue;
    if (text.length > lineCharactersMax) throw new LineError(line, 'the value has more than 256 KiB, the limit for a value');
    const [, name, written] = /^([^=]*)="([^\0]*)"$/.exec(text.trim()) ?? [];
    if (written === undefined) throw new LineError(line, 'expected NAME="value", as Vercel writes it');
    assertVariableName(name!, line, "the text before the '='");
    assignments.add(name!, withLineBreaks(written), line);
  }
  return assignments.variables;
}

/** The file does not show whether `\n` was a line break. In a string of JSON it was not, because JSON forbids line breaks there. */
function withLineBreaks(written: string): string {
  let isInString = false;
  const json = written.replace(/\\.|"/g, (part) => {
    if (part === '"') isInString = !isInString;
    return isInString ? part : lineBreaksOf(part);
  });
  return isJson(json) ? json : lineBreaksOf(written);
}

function lineBreaksOf(written: string): string {
  return written.replaceAll('\\n', '\n').replaceAll('\\r', '\r');
}

function isJson(text: string): boolean {
  try {
    return typeof JSON.parse(text) === 'object';
  } catch {
    return false;
  }
}

/** Whether a value has both line breaks and backslashes, as `C:\data\new` has after it was read. */
export function hasDoubtfulLineBreak(value: string): boolean {
  return /[\n\r]/.test(value) && value.includes('\\') && !isJson(value);
}

/** The values of a file in the form of Vercel, or null if it has another form. */
export function vercelValuesOf(file: string): ReadonlyMap<string, string> | null {
  try {
    return new Map(parseVercel(file).map(({ name, value }) => [name, value]));
  } catch (error) {
    if (error instanceof LineError) return null;
    throw error;
  }
}
