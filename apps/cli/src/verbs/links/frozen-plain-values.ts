import type { Client, Use } from '@env-cli/client';

import { proposedCommand } from '../../errors/link-advice.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { summarizeNames } from '../import/name-list.ts';
import { hintReader } from './hint-reader.ts';

/** Time limit of each request, in milliseconds. */
const timeoutMs = 5_000;

/** Names the frozen dependents that a new secret mark has not reached. The mark is written, so a failed read only ends the search. */
export async function warnOfFrozenPlainValues(
  { io, settings }: Invocation,
  client: Client,
  source: string,
  marked: readonly string[],
): Promise<void> {
  // Most sources have no frozen dependent, which one search shows for all variables.
  if ((await frozenUses(client, source, '')).length === 0) return;
  const read = hintReader(client);
  for (const variable of new Set(marked)) {
    const exposing: string[] = [];
    for (const { environment, variables } of await frozenUses(client, source, variable)) {
      // `variables` is empty if the caller cannot read the dependent.
      const present = variables.length === 0 ? null : await read(environment);
      if (present?.variables.some(({ name, secret }) => !secret && variables.includes(name)) ?? true) exposing.push(environment);
    }
    if (exposing.length === 0) continue;
    await printMessage(
      io,
      `Warning: frozen dependents get no new secret mark, so viewers can still read ${variable} in ${summarizeNames(exposing)}. ` +
        `Replace the value, or end the freeze: ${proposedCommand(settings.namespace, 'check')} shows its cause.`,
    );
  }
}

async function frozenUses({ links }: Client, source: string, variable: string): Promise<readonly Use[]> {
  const frozen: Use[] = [];
  try {
    for await (const use of links.uses(source, { variable, pageSize: 1_000, timeoutMs }))
      if (use.state === 'frozen') frozen.push(use);
  } catch {
    // The dependents of the earlier pages are still worth a warning.
  }
  return frozen;
}
