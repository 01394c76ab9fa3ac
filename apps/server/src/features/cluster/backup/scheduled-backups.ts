import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { hexOf } from '@env-cli/support';
import { renameOver, syncDirectoryIfSupported } from '@env-cli/system';

import type { Log } from '../../../base/observability/log.ts';
import { missingSpace } from '../../../member/backup/disk-space.ts';
import type { Member } from '../../../member/member.ts';
import { backupName, backupsIn, type Retention, expiredBackups } from './backup-name.ts';

export interface ScheduleOptions extends Retention {
  /** The folder for the backups. It is created if its parent exists. */
  readonly folder: string;
  /** Interval between two backups in milliseconds. */
  readonly intervalMs: number;
  readonly storageBytes: () => number;
  readonly log: Pick<Log, 'error' | 'info'>;
  /** Wall clock and timer. Tests replace them. */
  readonly nowMs: () => number;
  readonly after: (milliseconds: number, run: () => void) => () => void;
}

/** Maximum delay in milliseconds before a failed backup is retried. */
const retryMsMax = 300_000;

/** Interval in milliseconds at which a new cluster is checked for its first entry. */
const bootstrapWaitMs = 1_000;

/** Maximum delay in milliseconds between two checks. Clocks may change, and members may share the folder. */
const checkIntervalMsMax = 3_600_000;

/**
 * Writes periodic backups to a folder while this member is the leader.
 *
 * The names in the folder show when the next backup is due. With a shared folder, a new leader or a restart therefore causes no
 * extra backup. A backup gets its name only after it was synced, read again and verified. Older ones are deleted only after that.
 */
export class ScheduledBackups {
  readonly #member: Member;
  readonly #options: ScheduleOptions;
  readonly #clusterId: string;
  readonly #temporaryPrefix: string;
  readonly #unsubscribe: () => void;
  readonly #stop = new AbortController();
  #isLeader = false;
  #cancel: (() => void) | null = null;
  #running: Promise<void> | null = null;
  #taken = 0;
  #failed = 0;
  #lastTakenMs = 0;
  #lastBytes = 0;

  constructor(member: Member, options: ScheduleOptions) {
    this.#member = member;
    this.#options = options;
    this.#clusterId = hexOf(member.identity.clusterId);
    // The prefix contains the member id, so that a member does not delete the unfinished backup of another one.
    this.#temporaryPrefix = `.new-env-cli-${this.#clusterId.slice(0, 8)}-member-${member.identity.memberId}-`;
    this.#unsubscribe = member.onLeadership((leading) => {
      this.#isLeader = leading !== null;
      this.#cancel?.();
      this.#cancel = null;
      if (this.#isLeader) this.#check();
    });
  }

  figures(): Promise<Record<string, number>> {
    return Promise.resolve({
      'backup_scheduled_total{outcome="taken"}': this.#taken,
      'backup_scheduled_total{outcome="failed"}': this.#failed,
      backup_last_timestamp_seconds: this.#lastTakenMs / 1_000,
      backup_interval_seconds: this.#options.intervalMs / 1_000,
      backup_last_bytes: this.#lastBytes,
    });
  }

  /** Stops the schedule and cancels a running backup. */
  async stop(): Promise<void> {
    this.#unsubscribe();
    this.#isLeader = false;
    this.#cancel?.();
    this.#stop.abort();
    await this.#running;
  }

  /** Starts a check if this member is the leader and none is running. */
  #check(): void {
    if (!this.#isLeader || this.#running !== null) return;
    this.#running = this.#runCheck();
  }

  async #runCheck(): Promise<void> {
    const waitMs = await this.#takeIfDue();
    this.#running = null;
    if (this.#isLeader) this.#cancel = this.#options.after(Math.min(waitMs, checkIntervalMsMax), () => this.#check());
  }

  /** Writes a backup if one is due. Returns the delay until the next check. */
  async #takeIfDue(): Promise<number> {
    const { folder, intervalMs, nowMs, log } = this.#options;
    // The first entry of a new cluster is not applied yet.
    if (this.#member.view().appliedIndex === 0) return bootstrapWaitMs;
    try {
      if (!existsSync(folder)) await mkdir(folder, { mode: 0o700 });
      const names = await readdir(folder);
      for (const name of names) if (name.startsWith(this.#temporaryPrefix)) await rm(join(folder, name), { force: true });
      const [newest] = backupsIn(names, this.#clusterId);
      const waitMs = newest === undefined ? 0 : newest.takenAtMs + intervalMs - nowMs();
      if (waitMs > 0) return waitMs;
      await this.#take();
      return intervalMs;
    } catch (error) {
      if (this.#stop.signal.aborted) return intervalMs;
      this.#failed++;
      const problem = error instanceof Error ? error.message : String(error);
      log.error({ folder, problem }, 'the scheduled backup failed and will be retried; older backups are kept');
      return Math.min(intervalMs, retryMsMax);
    }
  }

  async #take(): Promise<void> {
    const { folder, storageBytes, nowMs, log } = this.#options;
    const missing = missingSpace(folder, storageBytes());
    if (missing !== null)
      throw new Error(`the disk of the folder has ${missing.freeBytes} bytes free, but a backup may need ${missing.neededBytes}`);
    const temporary = join(folder, `${this.#temporaryPrefix}${randomBytes(6).toString('hex')}`);
    try {
      const takenAtMs = nowMs();
      const { revision, bytes } = await this.#member.backUp(temporary, { checked: true, signal: this.#stop.signal });
      const name = backupName(this.#clusterId, takenAtMs, revision);
      await renameOver(temporary, join(folder, name));
      await syncDirectoryIfSupported(folder);
      this.#taken++;
      this.#lastTakenMs = takenAtMs;
      this.#lastBytes = bytes;
      log.info({ file: join(folder, name), revision, bytes }, 'the scheduled backup is complete and verified');
      await this.#removeExpired();
    } finally {
      await rm(temporary, { force: true });
    }
  }

  async #removeExpired(): Promise<void> {
    const { folder, nowMs, log } = this.#options;
    const expired = expiredBackups(backupsIn(await readdir(folder), this.#clusterId), this.#options, nowMs());
    for (const { name } of expired) await rm(join(folder, name), { force: true });
    if (expired.length > 0) log.info({ folder, files: expired.map(({ name }) => name) }, 'old backups were deleted');
  }
}
