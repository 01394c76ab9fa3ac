import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { restoreRevisionStep } from '@env-cli/environments';
import { readProgress } from '@env-cli/keyspace';
import {
  backupName,
  backupsOf,
  type BackupStore,
  expiredBackups,
  isFromFuture,
  type NamedBackup,
  type Retention,
} from '@env-cli/provider-registry';
import { hexOf } from '@env-cli/support';

import type { Log } from '../../../base/observability/log.ts';
import { localReadNeed } from '../../../calls/secrets/keyring-proposals.ts';
import { missingSpace } from '../../../member/backup/disk-space.ts';
import type { BackupRequest, Member } from '../../../member/member.ts';

export interface Destination {
  readonly store: BackupStore;
  /** The folder in which a backup is written and verified. It is created if its parent exists. */
  readonly folder: string;
  /** The start of the names of unfinished backups in that folder. */
  readonly temporaryPrefix: string;
  readonly copy: Pick<BackupRequest, 'acceptsCompression' | 'requiresEncryption'>;
  /** Why the present state must not go to the store; null if it may. */
  readonly obstacle: () => Promise<string | null>;
}

export interface ScheduleState {
  /** The directory or the URL. */
  readonly destination: string;
  readonly intervalMs: number;
  /** Time of the newest backup of this cluster in the last list. 0 if there is none; null before the first list of this leadership. */
  readonly newestMs: number | null;
  /** The name of a backup in the last list whose time is in the future. */
  readonly futureName?: string | undefined;
  /** Why the last check failed; empty if it succeeded. */
  readonly problem: string;
  /** Why an expired backup remains; empty if none does. */
  readonly retentionProblem?: string;
  /** Whether another cluster with the same id stores its backups in the same place. */
  readonly hasRival?: boolean;
  /** Null on a follower, whose other fields are stale. */
  readonly leadingSinceMs: number | null;
}

export interface ScheduleOptions extends Retention, Destination {
  /** Interval between two backups in milliseconds. */
  readonly intervalMs: number;
  readonly storageBytes: () => number;
  readonly log: Pick<Log, 'error' | 'warn' | 'info'>;
  /** Wall clock and timer. Tests replace them. */
  readonly nowMs: () => number;
  readonly after: (milliseconds: number, run: () => void) => () => void;
}

/** Number of failed deletions that ends a run of the retention. */
const failedDeletionsMax = 10;

/** Maximum delay in milliseconds before a failed backup is retried. */
const retryMsMax = 300_000;

/** Interval in milliseconds at which the local state is checked until it allows a backup. */
const stateWaitMs = 1_000;

/** Maximum delay in milliseconds between two checks. Clocks may change, and members may share the folder. */
const checkIntervalMsMax = 3_600_000;

/**
 * Writes periodic backups to a store while this member is the leader.
 *
 * The names in the store show when the next backup is due. With a shared store, a new leader or a restart therefore causes no
 * extra backup. A backup gets its name only after it was synced, read again and verified. Older ones are deleted only after that.
 */
export class ScheduledBackups {
  readonly #member: Member;
  readonly #options: ScheduleOptions;
  readonly #clusterId: string;
  readonly #unsubscribe: () => void;
  readonly #stop = new AbortController();
  #leadingSinceMs: number | null = null;
  #newestMs: number | null = null;
  #futureName: string | undefined;
  #problem = '';
  #retentionProblem = '';
  /** Time of the newest known backup of this cluster's own history. Null until the first one. */
  #ownMs: number | null = null;
  /** Time of the last list in which another cluster had the newest backup. */
  #rivalSeenMs = -Infinity;
  #cancel: (() => void) | null = null;
  #running: Promise<void> | null = null;
  /** True from a stored backup until the expired ones are deleted. */
  #isRetentionDue = false;
  #taken = 0;
  #failed = 0;
  #lastTakenMs = 0;
  #lastBytes = 0;

  constructor(member: Member, options: ScheduleOptions) {
    this.#member = member;
    this.#options = options;
    this.#clusterId = hexOf(member.identity.clusterId);
    this.#unsubscribe = member.onLeadership((leading) => {
      this.#leadingSinceMs = leading === null ? null : options.nowMs();
      this.#newestMs = null;
      this.#problem = '';
      this.#cancel?.();
      this.#cancel = null;
      this.#check();
    });
  }

  state(): ScheduleState {
    const { store, intervalMs } = this.#options;
    return {
      destination: store.location,
      intervalMs,
      newestMs: this.#newestMs,
      futureName: this.#futureName,
      problem: this.#problem,
      retentionProblem: this.#retentionProblem,
      hasRival: this.#hasRival(),
      leadingSinceMs: this.#leadingSinceMs,
    };
  }

  figures() {
    return {
      'backup_scheduled_total{outcome="taken"}': this.#taken,
      'backup_scheduled_total{outcome="failed"}': this.#failed,
      backup_last_timestamp_seconds: Math.max(this.#lastTakenMs, this.#newestMs ?? 0) / 1_000,
      backup_interval_seconds: this.#options.intervalMs / 1_000,
      backup_last_bytes: this.#lastBytes,
    };
  }

  /** Stops the schedule and cancels a running backup. */
  async stop(): Promise<void> {
    this.#unsubscribe();
    this.#leadingSinceMs = null;
    this.#cancel?.();
    this.#stop.abort();
    await this.#running;
  }

  /** Starts a check if this member is the leader and none is running. */
  #check(): void {
    if (this.#leadingSinceMs === null || this.#running !== null) return;
    this.#running = this.#runCheck();
  }

  async #runCheck(): Promise<void> {
    const waitMs = await this.#takeIfDue();
    this.#running = null;
    if (this.#leadingSinceMs !== null)
      this.#cancel = this.#options.after(Math.min(waitMs, checkIntervalMsMax), () => this.#check());
  }

  /** Writes a backup if one is due. Returns the delay until the next check. */
  async #takeIfDue(): Promise<number> {
    const { store, intervalMs, nowMs, log } = this.#options;
    // The first entry of a new cluster is not applied yet.
    if (this.#member.view().appliedIndex === 0) return stateWaitMs;
    try {
      if (await this.#isBlocked()) return stateWaitMs;
      await this.#prepareFolder();
      const [newest] = await this.#list();
      const isForeign = newest !== undefined && (await this.#isOfOtherHistory(newest));
      // Before the first own backup, another history is that of the cluster before its restore.
      if (!isForeign) this.#ownMs = newest?.takenAtMs ?? null;
      else if (this.#ownMs !== null) this.#rivalSeenMs = nowMs();
      const waitMs = this.#ownMs === null ? 0 : this.#ownMs + intervalMs - nowMs();
      if (waitMs <= 0) await this.#take();
      this.#problem = '';
      // The first backup after a restore deletes none, because the operator may need another attempt.
      this.#isRetentionDue = (this.#isRetentionDue || waitMs <= 0) && !isForeign && !this.#hasRival();
      this.#retentionProblem = this.#isRetentionDue ? await this.#removeExpired() : '';
      this.#isRetentionDue = this.#retentionProblem !== '';
      return Math.min(waitMs <= 0 ? intervalMs : waitMs, this.#isRetentionDue ? retryMsMax : Infinity);
    } catch (error) {
      if (this.#stop.signal.aborted) return intervalMs;
      this.#failed++;
      this.#problem = error instanceof Error ? error.message : String(error);
      log.error(
        { folder: store.location, problem: this.#problem },
        'the scheduled backup failed and will be retried; older backups are kept',
      );
      return Math.min(intervalMs, retryMsMax);
    } finally {
      // The next check reads the credentials again.
      store.close();
    }
  }

  /** The two clusters take turns, so a single list proves no end. */
  #hasRival(): boolean {
    return this.#options.nowMs() - this.#rivalSeenMs < 2 * this.#options.intervalMs;
  }

  /** A restore raises the revision by a large step. A further restore of an earlier backup lowers it. */
  async #isOfOtherHistory(backup: NamedBackup): Promise<boolean> {
    const growth = (kind: 'any' | 'strong'): Promise<number> =>
      this.#member.read({ ...localReadNeed(), freshness: { kind } }, (tables) => readProgress(tables).revision - backup.revision);
    const local = await growth('any');
    // A new leader may still be applying its log.
    return local > restoreRevisionStep / 2 || (local < 0 && (await growth('strong')) < 0);
  }

  async #isBlocked(): Promise<boolean> {
    const { store, obstacle, log } = this.#options;
    const problem = await obstacle();
    if (problem === null) return false;
    if (problem !== this.#problem) log.warn({ folder: store.location, problem }, 'scheduled backups to the object store wait');
    this.#problem = problem;
    return true;
  }

  async #prepareFolder(): Promise<void> {
    const { folder, temporaryPrefix } = this.#options;
    if (!existsSync(folder)) await mkdir(folder, { mode: 0o700 });
    for (const name of await readdir(folder)) if (name.startsWith(temporaryPrefix)) await rm(join(folder, name), { force: true });
  }

  async #list(): Promise<NamedBackup[]> {
    const { store, nowMs } = this.#options;
    const all = await backupsOf(store, { clusterId: this.#clusterId, signal: this.#stop.signal });
    // A backup from a wrong clock neither delays the schedule nor displaces other backups.
    const backups = all.filter((backup) => !isFromFuture(backup, nowMs()));
    this.#newestMs = backups[0]?.takenAtMs ?? 0;
    this.#futureName = all.find((backup) => isFromFuture(backup, nowMs()))?.name;
    return backups;
  }

  async #take(): Promise<void> {
    const { store, folder, temporaryPrefix, copy, storageBytes, nowMs, log } = this.#options;
    const { signal } = this.#stop;
    const missing = missingSpace(folder, storageBytes());
    if (missing !== null)
      throw new Error(`the disk of the folder has ${missing.freeBytes} bytes free, but a backup may need ${missing.neededBytes}`);
    const temporary = join(folder, `${temporaryPrefix}${randomBytes(6).toString('hex')}`);
    try {
      const takenAtMs = nowMs();
      const { revision, bytes } = await this.#member.backUp(temporary, { checked: true, ...copy, signal });
      // The copy can be newer than the state of the first check.
      if (await this.#isBlocked()) throw new Error(this.#problem);
      const name = backupName(this.#clusterId, takenAtMs, revision);
      await store.add(name, temporary, signal);
      this.#newestMs = takenAtMs;
      this.#ownMs = takenAtMs;
      this.#taken++;
      this.#lastTakenMs = takenAtMs;
      this.#lastBytes = bytes;
      log.info({ file: store.locationOf(name), revision, bytes }, 'the scheduled backup is complete and verified');
    } finally {
      await rm(temporary, { force: true });
    }
  }

  /** Returns why an expired backup remains, or an empty string. */
  async #removeExpired(): Promise<string> {
    const { store, intervalMs, nowMs, log } = this.#options;
    const backups = await this.#list();
    // After an outage or a jump of the clock, the first new backup must not expire all others.
    const agedUntilMs = Math.min(nowMs(), (backups[1]?.takenAtMs ?? Infinity) + 2 * intervalMs);
    const files: string[] = [];
    const problems: string[] = [];
    // Oldest first, because a bucket can lock its recent objects.
    for (const { name } of expiredBackups(backups, this.#options, agedUntilMs).toReversed()) {
      try {
        await store.remove(name, this.#stop.signal);
        files.push(name);
      } catch (error) {
        this.#stop.signal.throwIfAborted();
        problems.push(`${name} cannot be deleted: ${(error as Error).message}`);
        if (problems.length === failedDeletionsMax) break;
      }
    }
    const [problem = ''] = problems;
    if (files.length > 0) log.info({ folder: store.location, files }, 'old backups were deleted');
    if (problem !== '') log.warn({ folder: store.location, problem }, 'expired backups remain');
    return problem;
  }
}
