import type { Reason } from '@env-cli/wire/messages';

import { capitalized } from '../base/wording.ts';

const fieldReasons: ReadonlySet<Reason> = new Set(['INVALID_FIELD', 'TOO_LARGE']);
const indexedPath = /\b(?:\w+\.)*\w+\[\d+\](?:\.\w+(?:\[\d+\])?)*/g;
const option = /\s--[a-z][a-z-]*/;

/** The names in the path of a field, the innermost first. */
export const namesOfPath = (path: string): string[] =>
  path
    .replaceAll(/\[.*?\]/g, '')
    .split('.')
    .toReversed();

/** A user knows the label of a field, and not its place in the request. */
const labelOf = (path: string): string => namesOfPath(path.replace(/s\[\d+\]$/, ''))[0]!.replaceAll('_', ' ');

/** Removes the advice for the command line. The first sentence is the problem itself, and stays. */
function withoutOptions(message: string): string {
  const [problem, ...advice] = message.replaceAll(/ \(--[a-z][^)]*\)/g, '').split(/(?<=\.) (?=[A-Z])/);
  return [problem, ...advice.filter((sentence) => !option.test(sentence))].join(' ');
}

/** The message of a member in the words of the console. The message about a wrong field begins with its path. */
export function wordingOf(reason: Reason, sent: string, field?: string): { message: string; field?: string; atField?: string } {
  // The console has a dialog in place of the command that protects.
  const message = withoutOptions(sent.replace(/: `env-cli protect .*`\.?$/, '.').replace('both in one command', 'both together'));
  if (!fieldReasons.has(reason)) return { message };
  const text = (field === undefined ? message : message.slice(`${field}: `.length)).replaceAll(indexedPath, labelOf);
  if (field === undefined) return { message: text };
  return { message: `${capitalized(labelOf(field))}: ${text}`, field, atField: capitalized(text) };
}
