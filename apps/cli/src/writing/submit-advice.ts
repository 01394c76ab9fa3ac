import type { Client, Variable } from '@env-cli/client';
import { looksLikeSecret } from '@env-cli/editing';
import { shellWord } from '@env-cli/support';

import { type CliError, refusedError } from '../errors/cli-error.ts';
import { type Invocation, withClient } from '../invocation.ts';
import { oneLine } from '../output/text.ts';

/** The command line of a refused write. */
export interface RefusedCommand {
  readonly words: readonly string[];
  /** Its arguments with values: `NAME=value`. */
  readonly assignments: readonly string[];
  readonly flags: { readonly secret?: boolean; readonly literal?: boolean };
}

/** The error for a write to a protected environment, with the command that submits it. That command contains no value of a secret. */
export async function protectedError(invocation: Invocation, environment: string, command: RefusedCommand): Promise<CliError> {
  const present =
    command.assignments.length === 0
      ? []
      : await withClient(invocation, (client) => variablesOf(client, environment)).catch(() => null);
  const hidden = new Set(command.assignments.filter((each) => mayBeSecret(each, command.flags, present)));
  const words = command.words.flatMap((word, at): string[] => {
    // A request cannot wait, and a file is read only without --literal.
    if (/^--wait(=|$)/.test(word) || command.words[at - 1] === '--wait') return [];
    const assignment = word.replace(/^--template=/, '');
    if (!hidden.has(assignment)) return [word];
    const name = word.slice(0, word.length - assignment.length + assignment.indexOf('='));
    return [`${name}=@FILE`];
  });
  const problem = `${environment} is protected, and changes only by an approved request. Nothing was written.`;
  // With --literal, the placeholder would become the value. `shellWord` replaces control characters.
  if ((hidden.size > 0 && command.flags.literal === true) || words.some((word) => oneLine(word) !== word))
    return refusedError(`${problem} To submit a request, add --request.`);
  words.splice(words.includes('--') ? words.indexOf('--') : words.length, 0, '--request');
  const note = hidden.size === 0 ? '' : ', with the value of each secret in place of @FILE';
  return refusedError(`${problem} To submit one, run this${note}:\n  ${oneLine(`env-cli ${words.map(shellWord).join(' ')}`)}`);
}

async function variablesOf({ environments }: Client, name: string): Promise<readonly Variable[]> {
  return (await environments.batchGet([name])).environments[0]?.variables ?? [];
}

/** `present` is null if the variables are unknown. */
function mayBeSecret(
  assignment: string,
  { secret, literal }: RefusedCommand['flags'],
  present: readonly Variable[] | null,
): boolean {
  const [, name, value = ''] = /^([^=]*)=(.*)$/s.exec(assignment) ?? [];
  if (name === undefined || (literal !== true && /^(?:-$|@(?!@))/.test(value))) return false;
  return (
    secret === true ||
    present === null ||
    looksLikeSecret(name, value) ||
    present.some((each) => each.name === name && each.secret)
  );
}
