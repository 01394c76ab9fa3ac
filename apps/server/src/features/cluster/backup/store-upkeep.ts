import {
  backupOfMark,
  backupsOf,
  type BackupStore,
  BackupStoreError,
  expiredBackups,
  type NamedBackup,
  nameStartOf,
  type Retention,
} from '@env-cli/provider-registry';

import type { Log } from '../../../base/observability/log.ts';

/** The backups that a bucket keeps behind delete markers. */
export interface HiddenBackups {
  readonly count: number;
  /** Whether a rule of the bucket deletes them. */
  readonly expires: boolean;
  /** Why the rules are unknown. Empty if they are known. */
  readonly problem: string;
}

interface UpkeepOptions extends Retention {
  readonly store: BackupStore;
  readonly log: Pick<Log, 'warn' | 'info'>;
  readonly nowMs: () => number;
}

/** Number of failed deletions that ends a run of the retention. */
const failedDeletionsMax = 10;

/** Deletes the expired backups of a store, and finds those that it keeps nevertheless. */
export class StoreUpkeep {
  readonly #options: UpkeepOptions;
  readonly #clusterId: string;
  readonly #signal: AbortSignal;
  #markersAdded = 0;

  constructor(options: UpkeepOptions, clusterId: string, signal: AbortSignal) {
    this.#options = options;
    this.#clusterId = clusterId;
    this.#signal = signal;
  }

  /** Applies the retention to `backups`, which are the newest of `all`. Returns why an expired backup remains, or an empty string. */
  async removeExpired(backups: readonly NamedBackup[], all: readonly NamedBackup[]): Promise<string> {
    const { store, nowMs, log } = this.#options;
    const files = { deleted: [] as string[], hidden: [] as string[] };
    const failures: { readonly name: string; readonly error: Error }[] = [];
    // Oldest first, because a bucket can lock its recent objects.
    for (const { name } of expiredBackups(backups, this.#options, nowMs()).toReversed()) {
      try {
        files[await store.remove(name, this.#signal)].push(name);
      } catch (error) {
        this.#signal.throwIfAborted();
        failures.push({ name, error: error as Error });
        if (failures.length === failedDeletionsMax) break;
      }
    }
    const removed = new Set([...files.deleted, ...files.hidden]);
    await this.#removeMarks(all.filter(({ name }) => !removed.has(name)));
    const folder = store.location;
    this.#markersAdded += files.hidden.length;
    if (files.deleted.length > 0) log.info({ folder, files: files.deleted }, 'old backups were deleted');
    if (files.hidden.length > 0) log.info({ folder, files: files.hidden }, 'the bucket keeps old backups behind delete markers');
    if (failures.length === 0) return '';
    const { name, error } = failures[0]!;
    log.warn({ folder, problem: `${name} cannot be deleted: ${error.message}` }, 'expired backups remain');
    return `${name} cannot be deleted: ${error instanceof BackupStoreError ? error.problem : error.message}`;
  }

  /** Deletes the marks without a backup. One that is later than the newest backup can belong to a running upload. */
  async #removeMarks(kept: readonly NamedBackup[]): Promise<void> {
    const { store, log } = this.#options;
    const names = new Set(kept.map(({ name }) => name));
    try {
      for (const { name } of await store.list(`.${nameStartOf(this.#clusterId)}`, this.#signal)) {
        const backup = backupOfMark(name);
        if (backup !== undefined && !names.has(backup) && backup < (kept[0]?.name ?? '')) await store.remove(name, this.#signal);
      }
    } catch (error) {
      this.#signal.throwIfAborted();
      log.warn({ folder: store.location, problem: (error as Error).message }, 'the marks of deleted backups remain');
    }
  }

  /** Null if there are none. Both rights are optional, because existing policies can lack them. */
  async hidden(): Promise<HiddenBackups | null> {
    const { store } = this.#options;
    const count = await backupsOf(store, { clusterId: this.#clusterId, signal: this.#signal }, 'hidden').then(
      ({ length }) => length,
      () => this.#markersAdded,
    );
    if (count === 0) return null;
    try {
      return { count, expires: await store.expiresHidden(nameStartOf(this.#clusterId), this.#signal), problem: '' };
    } catch (error) {
      if (!(error instanceof BackupStoreError)) throw error;
      return { count, expires: false, problem: error.problem };
    }
  }
}
