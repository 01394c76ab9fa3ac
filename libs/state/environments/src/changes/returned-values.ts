import { type NetChange, partsOf, type StateTransaction } from '@env-cli/keyspace';

import { readKeyring, requireScan } from '../secrets/keyring-commands.ts';
import { sealIdOf } from '../secrets/reseal.ts';
import type { Write } from '../writes/write.ts';

/** Whether a write can put stored values into the present state. `LateWrites` checks the values that a command carries. */
export function bringsStoredValues({ cause, body }: Write): boolean {
  if (cause === 'request' || cause === 'revert') return true;
  for (const { kind } of body.operations) if (kind === 'restore') return true;
  return false;
}

/** Apply cannot encrypt. If a value returns with an earlier data key or with none, the leader must scan again. */
export function noteReturnedKeys(transaction: StateTransaction, changed: readonly NetChange[]): void {
  const keyring = readKeyring(transaction.tables);
  if (keyring === null) return;
  let oldestId = Infinity;
  for (const { kind, after } of changed)
    for (const change of kind === 'deleted' ? [] : after.variables.changes())
      for (const part of change.after === null ? [] : partsOf(change.after.variable()))
        oldestId = Math.min(oldestId, sealIdOf(part)?.keyId ?? Infinity);
  if (oldestId < keyring.dataKeys.at(-1)!.id) requireScan(transaction, oldestId);
}
