import type { Client, Updates } from '@env-cli/client';
import { placeholderOf } from '@env-cli/formats';

import { refusedError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { readIfAllowed } from '../import/kept-values.ts';
import { formatLosses, guardOf, type Loss, placeholdersOf } from '../import/value-guard.ts';

export interface EmptyFlags {
  readonly allowEmpty?: boolean;
}

/** Refuses empty values and placeholders that would replace secrets. Reads the environment only if there is such a value. */
export async function refuseLosses(client: Client, environment: string, variables: Updates, flags: EmptyFlags): Promise<void> {
  if (flags.allowEmpty === true || placeholdersOf(variables).size === 0) return;
  const present = await readIfAllowed(client, environment, 'masked');
  const { losses } = await guardOf(client, environment, present, variables);
  if (losses.length > 0) throw lossError(environment, losses);
}

export function lossError(environment: string, losses: readonly Loss[]): Error {
  const cause = losses.some(({ isEmpty }) => isEmpty) ? ', because the input is empty' : '';
  return refusedError(
    `${formatLosses(environment, losses)}${cause}. Nothing was written. ` +
      'Check the command, file or variable that provides the value. To write it on purpose, add --allow-empty.',
  );
}

/** Warns of such values that replace nothing. An argument such as `NAME=` shows the intention, unless it is a secret. */
export async function warnOfEmptyValues(
  { io }: Invocation,
  assignments: readonly string[],
  variables: Updates,
  flags: EmptyFlags & { readonly secret?: boolean; readonly template?: readonly string[] },
): Promise<void> {
  if (flags.allowEmpty === true) return;
  for (const [name, value] of placeholdersOf(variables)) {
    if (flags.secret !== true && [...assignments, ...(flags.template ?? [])].includes(`${name}=${value}`)) continue;
    const problem = placeholderOf(value) === 'empty' ? 'empty' : 'a placeholder';
    await printMessage(io, oneLine(`Warning: the input for ${name} is ${problem}. If you intend that, add --allow-empty.`));
  }
}
