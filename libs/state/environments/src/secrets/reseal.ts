import {
  mapParts,
  nonceBytes,
  partsOf,
  type StateTransaction,
  type VariableContent,
  VariableFinder,
  withValues,
} from '@env-cli/keyspace';
import { ByteWriter, equalBytes, sha256 } from '@env-cli/support';

import { contentOfInput, mapStoredInputs } from '../change-requests/stored-inputs.ts';
import type { ResealedValue, ResealBody } from '../commands/command.ts';
import type { CommandResult } from '../results/command-result.ts';

/**
 * Replaces values with the same values under another data key. This is invisible to clients, so it creates neither a revision nor
 * a change in the history.
 *
 * A variable that has a newer value, with another key or nonce, stays as it is.
 */
export function reseal(transaction: StateTransaction, namespace: string, { values, row: key }: ResealBody): CommandResult {
  const { revision } = transaction.progress;
  if (key !== undefined) return { kind: resealStored(transaction, key, values) ? 'applied' : 'unchanged', revision };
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
    const replaced = new Map<string, VariableContent>();
    for (const one of resealed) {
      const variable = replaced.get(one.variable) ?? finder.find(one.variable)?.variable();
      if (variable === undefined || !partsOf(variable).some((part) => isSourceOf(one, part))) continue;
      replaced.set(
        one.variable,
        mapParts(variable, (part) => (isSourceOf(one, part) ? { ...part, hash: one.hash, value: one.value } : part)),
      );
    }
    if (replaced.size === 0) continue;
    transaction.environments.put(withValues(row, replaced));
    changed = true;
  }
  return { kind: changed ? 'applied' : 'unchanged', revision };
}

/** Replaces the values of an open request or of reverts. Returns whether it has found one. */
function resealStored({ requests: table }: StateTransaction, key: string, values: readonly ResealedValue[]): boolean {
  const before = table.get(key);
  if (before === undefined) return false;
  const after = mapStoredInputs(key, before, (input, environment) => {
    const part = contentOfInput(input);
    const found =
      part && values.find((one) => one.environment === environment && one.variable === input.name && isSourceOf(one, part));
    return found ? { ...input, hash: found.hash, value: found.value } : input;
  });
  if (after === null || equalBytes(before, after)) return false;
  table.put(key, after);
  return true;
}

/** Whether the variable still has the value that was encrypted again. */
function isSourceOf({ keyId, nonce }: ResealedValue, part: VariableContent): boolean {
  const id = sealIdOf(part);
  return id?.keyId === keyId && equalBytes(id.nonce, nonce);
}

/** Identifies a stored value by its key and nonce, or by the key 0 and its hash if it is in plain text. Null if it needs no encryption. */
export function sealIdOf({ name, value, hash, details }: VariableContent): Pick<ResealedValue, 'keyId' | 'nonce'> | null {
  if (value.kind === 'sealed') return { keyId: value.keyId, nonce: value.nonce };
  if (hash === null) return null;
  // Two parts can have the same value, and each is sealed for its own origin.
  const id = details?.origin ? sha256(new ByteWriter().text(details.origin).text(name).raw(hash).lend()) : hash;
  return { keyId: 0, nonce: id.slice(0, nonceBytes) };
}

/** Number of environments that the values belong to. */
export function environmentsOf(values: readonly ResealedValue[]): number {
  return new Set(values.map(({ environment }) => environment)).size;
}
