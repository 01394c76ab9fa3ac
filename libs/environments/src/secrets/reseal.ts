import { type SecretValue, type StateTransaction, type VariableCursor, VariableFinder, withValues } from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import type { ResealedValue, ResealBody } from '../commands/command.ts';
import type { CommandResult } from '../results/command-result.ts';

/**
 * Replaces values with the same values under another data key. This is invisible to clients, so it creates neither a revision nor
 * a change in the history.
 *
 * A variable that has a newer value, with another key or nonce, stays as it is.
 */
export function reseal(transaction: StateTransaction, namespace: string, { values }: ResealBody): CommandResult {
  const { revision } = transaction.progress;
  const byEnvironment = new Map<string, ResealedValue[]>();
  for (const value of values) {
    const others = byEnvironment.get(value.environment);
    if (others === undefined) byEnvironment.set(value.environment, [value]);
    else others.push(value);
  }
  let changed = false;
  for (const [name, resealed] of byEnvironment) {
    const row = transaction.environments.get(namespace, name);
    const live = row?.live ?? null;
    if (row === null || live === null) continue;
    const finder = new VariableFinder(live);
    const replaced = new Map<string, SecretValue>();
    for (const one of resealed) {
      const cursor = finder.find(one.variable);
      if (cursor !== null && isSourceOf(one, cursor)) replaced.set(one.variable, { hash: one.hash, value: one.value });
    }
    if (replaced.size === 0) continue;
    transaction.environments.put(withValues(row, replaced));
    changed = true;
  }
  return { kind: changed ? 'applied' : 'unchanged', revision };
}

/** Whether the variable still has the value that was encrypted again. */
function isSourceOf({ keyId, nonce }: ResealedValue, cursor: VariableCursor): boolean {
  const { value, hash } = cursor;
  if (value.kind === 'sealed') return value.keyId === keyId && equalBytes(value.nonce, nonce);
  return hash !== null && keyId === 0 && equalBytes(hash.subarray(0, nonce.length), nonce);
}

/** Number of environments that the values belong to. */
export function environmentsOf(values: readonly ResealedValue[]): number {
  return new Set(values.map(({ environment }) => environment)).size;
}
