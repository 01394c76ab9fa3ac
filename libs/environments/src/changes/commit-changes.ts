import { decodeLabels, type NetChange, type Revision, type StateTransaction, type VariableDraft } from '@env-cli/keyspace';
import type { MirrorState, OutboxChange } from '@env-cli/mirroring';

import { cancelReverts } from '../temporary/cancel-reverts.ts';
import type { UncheckedCause } from './change-rules.ts';

export const noOutboxRows: readonly OutboxChange[] = [];

/** The only place that gives a revision to changes of environments. It also fills the outbox, and cancels outdated reverts. */
export class ChangeGate {
  readonly #transaction: StateTransaction;
  readonly #mirrors: MirrorState;

  constructor(transaction: StateTransaction, mirrors: MirrorState) {
    this.#transaction = transaction;
    this.#mirrors = mirrors;
  }

  outboxRowsOf(changed: readonly NetChange[]): readonly OutboxChange[] {
    if (this.#mirrors.isEmpty) return noOutboxRows;
    return changed.flatMap(({ kind, namespace, name, before, after }) =>
      this.#mirrors.affected(
        namespace,
        name,
        () => before?.labels() ?? null,
        () => (kind === 'deleted' ? null : decodeLabels(after.labels)),
      ),
    );
  }

  /** Commits changes that have passed the rules of their cause. */
  commitChecked(changed: readonly NetChange[], outboxRows = this.outboxRowsOf(changed)): void {
    cancelReverts(this.#transaction.requests, changed);
    this.#transaction.commit(changed);
    this.#mirrors.enqueueAll(outboxRows, this.#transaction.progress.revision);
  }

  /** Commits changes without a check. The call does not compile if a rule applies to the cause. */
  commitUnchecked(_cause: UncheckedCause, changed: readonly NetChange[]): void {
    this.commitChecked(changed);
  }

  /** Commits a write of the direct path, which takes no variable with an expiry. */
  commitVariable(draft: VariableDraft, outboxRows: readonly OutboxChange[]): Revision {
    const revision = this.#transaction.commitVariable(draft);
    this.#mirrors.enqueueAll(outboxRows, revision);
    return revision;
  }
}
