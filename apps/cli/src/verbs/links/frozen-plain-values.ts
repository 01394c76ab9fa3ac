import type { Client, Use } from '@env-cli/client';

import { proposedCommand } from '../../errors/link-advice.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { readForWarning } from '../../output/warnings.ts';
import { summarizeNames } from '../import/name-list.ts';
import { hintReader } from './hint-reader.ts';

/** Names the frozen dependents that a new secret mark has not reached. */
export async function warnOfFrozenPlainValues(
  invocation: Invocation,
  client: Client,
  source: string,
  marked: readonly string[],
): Promise<void> {
  // Most sources have no frozen dependent, which one search shows for all variables.
  if ((await frozenUses(invocation, client, source, '')).length === 0) return;
  const read = hintReader(client);
  for (const variable of new Set(marked)) {
    const exposing: string[] = [];
    for (const { environment, variables } of await frozenUses(invocation, client, source, variable)) {
      // `variables` is empty if the caller cannot read the dependent.
      const present = variables.length === 0 ? null : await read(environment);
      if (present?.variables.some(({ name, secret }) => !secret && variables.includes(name)) ?? true) exposing.push(environment);
    }
    if (exposing.length === 0) continue;
    await printMessage(
      invocation.io,
      `Warning: frozen dependents get no new secret mark, so viewers can still read ${variable} in ${summarizeNames(exposing)}. ` +
        `Replace the value, or end the freeze: ${proposedCommand(invocation.settings.namespace, 'check')} shows its cause.`,
    );
  }
}

async function frozenUses(invocation: Invocation, { links }: Client, source: string, variable: string): Promise<readonly Use[]> {
  const frozen: Use[] = [];
  // If a page fails, the dependents of the earlier pages are still worth a warning.
  await readForWarning(invocation, 'whether the mark has reached all dependents', async (options) => {
    for await (const use of links.uses(source, { ...options, variable, pageSize: 1_000 }))
      if (use.state === 'frozen') frozen.push(use);
  });
  return frozen;
}
