import type { Client, Condition, Environment, Operation, Updates } from '@env-cli/client';
import { placeholderOf } from '@env-cli/formats';

import { refusedError } from '../errors/cli-error.ts';
import { oneLine } from '../output/text.ts';
import { readIfAllowed } from './kept-values.ts';
import { formatLosses, guardOf, type Loss, placeholdersOf, unchangedConditions, untilUnchanged } from './value-guard.ts';

export interface EmptyFlags {
  readonly allowEmpty?: boolean;
}

/** A write with these conditions replaces only the examined values. `home`: the region of their revisions. */
interface Guard {
  readonly guarded: Environment | null;
  readonly conditions: readonly Condition[];
  readonly home?: string;
}

/** Gives `write` the state that an empty value or a placeholder would replace. Reads the environment only if there is such a value. */
export async function withGuard<Result>(
  client: Client,
  { environment, variables }: { readonly environment: string; readonly variables: Updates },
  { allowEmpty, ifRevision }: EmptyFlags & { readonly ifRevision?: number },
  write: (guard: Guard) => Promise<Result>,
): Promise<Result> {
  if (allowEmpty === true || placeholdersOf(variables).size === 0) return await write({ guarded: null, conditions: [] });
  let wasUnread = false;
  const readAndWrite = async (): Promise<Result> => {
    // After a refused read, the conditions let only new variables pass. If they fail, the user needs the reason of that refusal.
    const present = wasUnread
      ? (await client.environments.get(environment, { view: 'masked' })).environment
      : await readIfAllowed(client, environment, 'masked');
    wasUnread = present === null;
    const guard = {
      guarded: present,
      conditions: unchangedConditions(environment, present, [...placeholdersOf(variables).keys()]),
    };
    if (present?.home === undefined) return await write(guard);
    // `--if-revision` names a revision of the called region, and already covers all variables.
    return await write(ifRevision === undefined ? { ...guard, home: present.home } : { ...guard, conditions: [] });
  };
  return await (ifRevision === undefined ? untilUnchanged(readAndWrite) : readAndWrite());
}

export async function assertNoLosses(client: Client, present: Environment, operations: readonly Operation[]): Promise<void> {
  for (const operation of operations) {
    if (operation.kind !== 'set') continue;
    const { losses } = await guardOf(client, operation.environment, present, operation.variables);
    if (losses.length > 0) throw lossError(operation.environment, losses);
  }
}

export function lossError(environment: string, losses: readonly Loss[]): Error {
  const cause = losses.some(({ isEmpty }) => isEmpty) ? ', because the input is empty' : '';
  return refusedError(
    `${formatLosses(environment, losses)}${cause}. Nothing was written. ` +
      'Check the command, file or variable that provides the value. To write it on purpose, add --allow-empty.',
  );
}

/** Refuses such values also if they replace no secret. An argument such as `NAME=` shows the intention, unless it is a secret. */
export function assertNoEmptyInput(
  assignments: readonly string[],
  variables: Updates,
  flags: EmptyFlags & { readonly secret?: boolean; readonly template?: readonly string[] },
): void {
  if (flags.allowEmpty === true) return;
  for (const [name, value] of placeholdersOf(variables)) {
    if (flags.secret !== true && [...assignments, ...(flags.template ?? [])].includes(`${name}=${value}`)) continue;
    const problem = placeholderOf(value) === 'empty' ? 'empty' : 'a placeholder';
    throw refusedError(
      oneLine(`the input for ${name} is ${problem}. Nothing was written. `) +
        'Check the command, file or variable that provides the value. To write it on purpose, add --allow-empty.',
    );
  }
}
