import type { NetChange } from '@env-cli/keyspace';

import type { WriteBody } from '../commands/command.ts';
import type { Refusal } from '../results/command-refusal.ts';

/** Refuses a template under a public name that takes a secret into browsers. Only its resolution shows that. */
export function refusalOfPublicTemplates({ operations }: WriteBody, changes: readonly NetChange[]): Refusal | null {
  for (const operation of operations) {
    if (!('variables' in operation) || operation.kind === 'unset') continue;
    const names = new Set(
      operation.variables.flatMap(({ name, guess, references }) => (guess === 'public' && references ? name : [])),
    );
    const change = names.size === 0 ? undefined : changes.find(({ name }) => name === operation.environment);
    for (const { name, before, after } of change?.after.variables.changes() ?? [])
      if (names.has(name) && after?.secret && !before?.secret)
        return { code: 'public-secret', environment: operation.environment, variable: name };
  }
  return null;
}
