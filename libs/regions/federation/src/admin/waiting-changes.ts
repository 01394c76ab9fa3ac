import { requestsAfter, revertsIn } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';
import type { Scope } from '@env-cli/regions';

import { RegionError } from '../region-error.ts';
import { type Operation, scopeWords } from './operation.ts';

/** Names the first open request or temporary value of a placement. Null if it has none. */
export function waitingChangeIn(tables: ReadTables, { namespace, prefix }: Scope): string | null {
  for (const { number, targets, ...request } of requestsAfter(tables, 'open'))
    if (request.namespace === namespace && targets.some(({ environment }) => environment.startsWith(prefix)))
      return `the open request ${number}`;
  const [found] = revertsIn(tables, { namespace, scope: prefix });
  return found === undefined ? null : `the temporary value ${found.reverts[0]!.variable} in ${found.environment}`;
}

/** Open requests and the ends of temporary values exist only at the home. `problem` says what an operation would do to them. */
export async function requireNoWaitingChange({ local }: Operation, scope: Scope, problem: string): Promise<void> {
  const found = await local.read('strong', (_, tables) => waitingChangeIn(tables, scope));
  if (found !== null)
    throw RegionError.withNextStep(
      'not-ready',
      `${scope.prefix} has ${found}. List all with \`env-cli request list ${scopeWords(scope)}\`. ${problem}`,
    );
}
