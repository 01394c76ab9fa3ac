import type { ReadTables } from '@env-cli/keyspace';

import type { Operation } from '../commands/operation.ts';
import { PolicySet } from '../policies/policy-set.ts';
import type { Refusal } from '../results/command-refusal.ts';
import type { Write } from '../writes/write.ts';

/**
 * Refuses a write that names a protected environment. It depends only on the names: if an unchanged value passed, a writer could test
 * guesses of a secret.
 */
export function refusalOfProtected(tables: ReadTables, { cause, author, body, settings }: Write): Refusal | null {
  if (settings.policies.isEmpty || body.operations.every(isRevocation)) return null;
  for (const { environment } of body.operations)
    for (const { scope, exempt } of settings.policies.protectionsOf(tables, author.namespace, environment))
      // The owner of a mirror does not choose the values in its target.
      if (cause === 'import' || !exempt.includes(author.principal)) return { code: 'protected', environment, scope };
  return null;
}

/** The owner of a source can always end a link grant at once. */
function isRevocation(operation: Operation): boolean {
  return operation.kind === 'link-grants' && operation.give.length === 0;
}

/** The environments for which {@link refusalOfProtected} would refuse these operations of a caller. */
export function protectedAmong(
  tables: ReadTables,
  namespace: string,
  principal: string,
  operations: readonly Operation[],
): string[] {
  const policies = new PolicySet(tables);
  if (policies.isEmpty || operations.every(isRevocation)) return [];
  return [...new Set(operations.map(({ environment }) => environment))].filter((name) =>
    policies.protectionsOf(tables, namespace, name).some(({ exempt }) => !exempt.includes(principal)),
  );
}
