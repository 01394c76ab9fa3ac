import type { StateTransaction } from '@env-cli/keyspace';

import type { CommandBody } from '../commands/command.ts';
import { encodeIntegrity } from '../integrity/integrity-row.ts';
import { readIntegrity } from '../integrity/integrity.ts';
import { type Limits, spaceLowPercent } from './cluster-limits.ts';
import type { StateCaches } from '../apply/state-caches.ts';
import type { Refusal } from '../results/command-refusal.ts';

/**
 * Refuses a command that adds data when the state has reached the quota.
 *
 * Apply decides this and not the proposer: a retried write must find its stored result even when the state is full, and all
 * members must decide the same. The last write below the quota can exceed it by its own size.
 */
export function refusalOfQuota(body: CommandBody, stateBytes: number, { quotaBytes }: Limits): Refusal | null {
  return stateBytes >= quotaBytes && growsState(body) ? { code: 'no-space', stateBytes, quotaBytes } : null;
}

/** Whether a command adds data that the cluster can do without. */
export function growsState(body: CommandBody): boolean {
  // A deletion adds a change to the history. The next compaction removes it together with the deleted data.
  if (body.kind === 'write')
    return body.operations.some((each) =>
      each.kind === 'link-grants' ? each.give.length > 0 : each.kind !== 'delete' && each.kind !== 'unset',
    );
  if (body.kind === 'set-policy') return body.policy !== null;
  if (body.kind === 'set-protections') return body.put.length > 0;
  if (body.kind === 'take-changes') return body.changes.some(({ kind }) => kind !== 'deleted');
  if (body.kind === 'merge-shared')
    return body.states.some(({ state }) => state.writes.some(({ registers }) => [...registers.values()].some(Boolean)));
  return body.kind === 'create-mirror' || body.kind === 'resolve' || body.kind === 'submit-request';
}

/**
 * Raises the alarm `space-low` at the end of an entry if the state has reached `spaceLowPercent` of the quota. If an operator
 * clears the alarm too early, the next entry raises it again.
 */
export class QuotaMonitor {
  readonly #transaction: StateTransaction;
  readonly #caches: StateCaches;

  constructor(transaction: StateTransaction, caches: StateCaches) {
    this.#transaction = transaction;
    this.#caches = caches;
  }

  endEntry(): void {
    const { limits, spaceLow } = this.#caches;
    const { stateBytes, appliedIndex, peopleTimeMs } = this.#transaction.progress;
    if (spaceLow || stateBytes < (limits.quotaBytes / 100) * spaceLowPercent) return;
    const integrity = readIntegrity(this.#transaction.tables);
    const alarm = { kind: 'space-low', member: 0, index: appliedIndex + 1, raisedAtMs: peopleTimeMs } as const;
    this.#transaction.putMeta('integrity', encodeIntegrity({ ...integrity, alarms: [...integrity.alarms, alarm] }));
    this.#caches.spaceLow = true;
  }
}
