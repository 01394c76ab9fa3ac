import { Worker } from 'node:worker_threads';

import type { BackupMark } from '@env-cli/snapshot-file';

import type { BackupResult } from '../member.ts';
import type { WorkerCommand } from '../threads/thread-messages.ts';
import { threadProgramUrl } from '../threads/thread-program.ts';
import { freezeAtExit } from '../threads/worker-freeze.ts';

/** Options of the backup worker. */
export interface BackupJob {
  /** The directory of the state. */
  readonly statePath: string;
  /** The backup file to create. */
  readonly path: string;
  readonly mapBytes: number | null;
  readonly mark: BackupMark;
  /** Whether to sync the file, read it again and verify it. */
  readonly checked: boolean;
  readonly acceptsCompression: boolean;
  readonly requiresEncryption?: boolean;
}

export type BackupCommand = { readonly kind: 'cancel' } | Extract<WorkerCommand, { kind: 'freeze' }>;

/** The worker sends it after it has closed the state. */
type BackupOutcome = { readonly copied: BackupResult } | { readonly problem: string };

/** Writes a backup on its own thread. */
export class BackupCopy {
  readonly #worker: Worker;
  readonly #ended = Promise.withResolvers<void>();
  readonly #copied = Promise.withResolvers<BackupResult>();

  constructor(job: BackupJob) {
    this.#worker = new Worker(threadProgramUrl('backup-worker'), { workerData: job, name: 'backup-worker' });
    const cancelFreezeAtExit = freezeAtExit(this.#worker);
    this.#worker.once('message', (outcome: BackupOutcome) => {
      cancelFreezeAtExit();
      void this.#worker.terminate();
      if ('copied' in outcome) this.#copied.resolve(outcome.copied);
      else this.#copied.reject(new Error(outcome.problem));
    });
    this.#worker.on('error', (error) => this.#copied.reject(error));
    this.#worker.on('exit', () => {
      cancelFreezeAtExit();
      this.#copied.reject(new Error('the backup thread exited early'));
      this.#ended.resolve();
    });
    this.#copied.promise.catch(() => undefined);
  }

  /** Resolves once the backup is complete and the worker has closed the state. Rejects with a message for operators. */
  async copied(): Promise<BackupResult> {
    await this.#ended.promise;
    return this.#copied.promise;
  }

  /** Cancels the backup. Resolves once the worker has closed the state. Close the store only after that. */
  async stop(): Promise<void> {
    this.#worker.postMessage({ kind: 'cancel' } satisfies BackupCommand);
    await this.#ended.promise;
  }
}
