import { DraftBuffers, type EnvironmentCount, readProgress, StateTransaction, type Tables } from '@env-cli/keyspace';

import type { CommittedEntry, EntryOutcome } from '../commands/log-entry.ts';
import { EntryApplier } from './entry-applier.ts';
import { type StateCaches, readCaches } from './state-caches.ts';

/**
 * Applies the log to the tables. The result depends only on the state and the entry, so it is the same on every member.
 *
 * The state machine caches data between transactions. It reads the tables again if their applied index has changed, for example
 * after a snapshot was installed or a transaction failed.
 */
export class StateMachine {
  readonly #buffers = new DraftBuffers();
  #caches: StateCaches | null = null;
  /** The applied index that the caches belong to. */
  #appliedIndex = -1;

  /** Begins a transaction. Apply the entries with `apply`, then write the rows with `finish`. Do not read `tables` in between. */
  begin(tables: Tables, count: EnvironmentCount | null = null): MachineTransaction {
    const progress = readProgress(tables);
    if (this.#caches === null || progress.appliedIndex !== this.#appliedIndex) this.#caches = readCaches(tables);
    this.#appliedIndex = -1;
    const transaction = new StateTransaction(tables, progress, this.#caches.sessions, this.#buffers);
    transaction.environments.count = count;
    return new MachineTransaction(transaction, new EntryApplier(transaction, this.#caches), (appliedIndex) => {
      this.#appliedIndex = appliedIndex;
    });
  }
}

/** The state after a transaction. */
export interface AppliedState {
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  readonly revision: number;
  /**
   * Compaction or a mirror has background work left. It continues only with further entries, so the leader should propose an
   * empty one.
   */
  readonly backgroundDue: boolean;
  /** The members or the feature level changed. */
  readonly clusterChanged: boolean;
  /** The access rules changed. */
  readonly accessChanged: boolean;
}

/** The entries of one transaction. The rows do not depend on where transactions begin and end. */
export class MachineTransaction {
  readonly #transaction: StateTransaction;
  readonly #applier: EntryApplier;
  readonly #onFinish: (appliedIndex: number) => void;

  constructor(transaction: StateTransaction, applier: EntryApplier, onFinish: (appliedIndex: number) => void) {
    this.#transaction = transaction;
    this.#applier = applier;
    this.#onFinish = onFinish;
  }

  /**
   * Applies the next entry. Throws `UnsupportedVersion` for an entry of a later version. The transaction is then void, and the
   * member must stop.
   */
  apply(entry: CommittedEntry): EntryOutcome {
    return this.#applier.apply(entry);
  }

  /** Writes the rows that the entries changed. */
  finish(): AppliedState {
    this.#applier.flush();
    this.#transaction.finish();
    const { appliedIndex, appliedTerm, revision } = this.#transaction.progress;
    this.#onFinish(appliedIndex);
    const { clusterChanged, accessChanged } = this.#transaction;
    return { appliedIndex, appliedTerm, revision, backgroundDue: this.#applier.backgroundDue, clusterChanged, accessChanged };
  }
}
