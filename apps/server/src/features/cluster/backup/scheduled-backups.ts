import { rm, writeFile } from 'node:fs/promises';

import { restoreRevisionStep } from '@env-cli/environments';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import {
  backupName,
  backupsIn,
  backupsOf,
  BackupStoreError,
  isFromFuture,
  markName,
  type Retention,
  type StoredBackup,
} from '@env-cli/provider-registry';
import { hexOf } from '@env-cli/support';

import type { Log } from '../../../base/observability/log.ts';
import { localReadNeed } from '../../../calls/secrets/keyring-proposals.ts';
import { missingSpace } from '../../../member/backup/disk-space.ts';
import type { Member } from '../../../member/member.ts';
import { type Destination, newTemporaryPath, prepareFolder } from './destination.ts';
import { heldProblem, type HistoryGuard } from './history-guard.ts';
import { keyTagOf } from './key-tag.ts';
import type { ScheduleState } from './schedule-state.ts';
import { type HiddenBackups, StoreUpkeep } from './store-upkeep.ts';

export interface ScheduleOptions extends Retention, Destination {
  /** The least time in milliseconds between two backups that follow changes. Absent: changes cause none. Only for a lone member. */
  readonly changePauseMs?: number;
  readonly guard: HistoryGuard;
  /** Called when a check has listed the store, or has failed to. */
  readonly onLook: () => void;
  readonly storageBytes: () => number;
  readonly log: Pick<Log, 'error' | 'warn' | 'info'>;
  /** Wall clock and timer. Tests replace them. */
  readonly nowMs: () => number;
  readonly after: (milliseconds: number, run: () => void) => () => void;
}

/** The end of a requested backup. */
export type BackupOutcome = { readonly destination: string } & (
  { readonly location: string; readonly revision: number; readonly bytes: number } | { readonly problem: string }
);

/** What a check stores although no backup is due: one in any case, or the changes that wait for their pause. */
type Demand = 'backup' | 'changes';

/** Maximum delay in milliseconds before a failed backup is retried. */
const retryMsMax = 300_000;

/** Interval in milliseconds at which the local state is checked until it allows a backup. */
const stateWaitMs = 1_000;

/** Maximum delay of a timer in milliseconds. The clock may change. */
const timerMsMax = 3_600_000;

/** Maximum time in milliseconds between two lists of the store. It can lose backups, or get those of another history. */
const lookIntervalMs = 300_000;

/** Number of status calls in a row that each get a new list. */
const lookBurst = 10;

/** Minimum time between two backups in milliseconds, so that their names differ and sort by time. */
const spacingMs = 1_000;

/** A backup that follows changes reads and writes at most this many bytes per millisecond of its pause: 1 MiB per second. */
const pauseBytesPerMs = 2 ** 20 / 1_000;

/** The time in milliseconds that a stop waits for the backup of the last changes. */
const lastBackupMsMax = 30_000;

const markContent = 'env-cli: this name says which state the backup has. Copy it together with the backup.\n';

/**
 * Writes backups to a store while this member is the leader: periodically, on request, after a change of the master key, and
 * with `changePauseMs` after each change.
 *
 * The names in the store show when the next backup is due. With a shared store, a new leader or a restart therefore causes no
 * extra backup. A backup gets its name only after it was synced, read again and verified. Older ones are deleted only after that.
 */
export class ScheduledBackups {
  readonly #member: Member;
  readonly #options: ScheduleOptions;
  readonly #clusterId: string;
  readonly #upkeep: StoreUpkeep;
  readonly #stop = new AbortController();
  #leadingSinceMs: number | null = null;
  /** The newest backup in the last list. Undefined before the first list of this leadership. */
  #newest: Pick<StoredBackup, 'takenAtMs' | 'revision'> | null | undefined;
  #futureName: string | undefined;
  #problem = '';
  #shortProblem = '';
  #retentionProblem = '';
  #hidden: HiddenBackups | null = null;
  /** The newest known backup of this cluster's own history. Its key is unknown if it has no mark. */
  #own: { readonly takenAtMs: number; readonly keyTag: string | null } | null = null;
  /** The key of the cluster when it was last read. */
  #keyTag = '';
  /** The part of the running check that lists the store. */
  #look: { readonly sinceMs: number; readonly ended: Promise<unknown> } | null = null;
  #hasLooked = false;
  /** Each list for a status call moves this time by one `lookPauseMs` towards the present. */
  #looksPaidUntilMs = -Infinity;
  /** Whether the store has responded since the stop began. */
  #isConfirmed = false;
  #cancel: (() => void) | null = null;
  #running: Promise<void> | null = null;
  /** All requests that wait for the next check share its backup. */
  #requested: (PromiseWithResolvers<BackupOutcome | null> & { demand: Demand }) | null = null;
  /** True from the loss of the last backup until the next one. */
  #needsBackup = false;
  /** True from a stored backup until the expired ones are deleted. */
  #isRetentionDue = false;
  /** The state at the start of the last backup. Empty after a start, because a name shows only the revision. */
  #savedMark = '';
  #checkedAtMs = -Infinity;
  /** The start of the last check that stored a backup or could not. The pause counts from there. */
  #attemptedAtMs = -Infinity;
  #taken = 0;
  #failed = 0;
  #last = { startedAtMs: 0, location: '', revision: 0, bytes: 0 };

  constructor(member: Member, options: ScheduleOptions) {
    this.#member = member;
    this.#options = options;
    this.#clusterId = hexOf(member.identity.clusterId);
    this.#upkeep = new StoreUpkeep(options, this.#clusterId, this.#stop.signal);
  }

  /** Whether a check of this leadership has listed the store, or has failed to. */
  get hasLooked(): boolean {
    return this.#hasLooked;
  }

  state(): ScheduleState {
    const { store, intervalMs, guard, nowMs } = this.#options;
    return {
      destination: store.location,
      intervalMs,
      newestMs: this.#newest === undefined ? null : (this.#newest?.takenAtMs ?? 0),
      newestRevision: this.#newest?.revision,
      hasEarlierKey: this.#newest !== undefined && (this.#own?.keyTag ?? this.#keyTag) !== this.#keyTag,
      hidden: this.#hidden,
      futureName: this.#futureName,
      problem: this.#problem,
      shortProblem: this.#shortProblem,
      retentionProblem: this.#retentionProblem,
      ...guard.findingsAt(store.location),
      silentMs: this.#look === null ? 0 : nowMs() - this.#look.sinceMs,
      leadingSinceMs: this.#leadingSinceMs,
    };
  }

  figures() {
    return {
      'backup_scheduled_total{outcome="taken"}': this.#taken,
      'backup_scheduled_total{outcome="failed"}': this.#failed,
      backup_last_timestamp_seconds: Math.max(this.#last.startedAtMs, this.#newest?.takenAtMs ?? 0) / 1_000,
      backup_interval_seconds: this.#options.intervalMs / 1_000,
      backup_last_bytes: this.#last.bytes,
    };
  }

  /** Stores a backup that begins after this call. Null if this member is not the leader by then. */
  takeNow(): Promise<BackupOutcome | null> {
    return this.#request('backup');
  }

  /** Resolves when the state shows what the store has now. After a failure, the next attempt keeps its time. */
  async look(): Promise<void> {
    const { lookPauseMs, nowMs } = this.#options;
    const paidUntilMs = Math.max(this.#looksPaidUntilMs, nowMs() - lookBurst * lookPauseMs) + lookPauseMs;
    if (this.#problem === '' && (lookPauseMs === 0 || paidUntilMs <= nowMs())) {
      this.#looksPaidUntilMs = paidUntilMs;
      this.#check();
    }
    await this.#look?.ended;
  }

  /** Starts a check after a change of the master key, for a change that is due, or for a new list. Call it periodically. */
  async watchState(isCheckDue = false): Promise<void> {
    if (this.#leadingSinceMs === null || this.#running !== null) return;
    // The next call repeats a failed read.
    const keyTag = await this.#read('any', keyTagOf).catch(() => this.#keyTag);
    const isListOld = isCheckDue || this.#hasPassed(lookIntervalMs, this.#checkedAtMs);
    if (keyTag !== this.#keyTag || isListOld || (this.#isPauseOver() && (await this.#hasUnsavedChange()))) this.#check();
  }

  #request(demand: Demand): Promise<BackupOutcome | null> {
    if (this.#leadingSinceMs === null) return Promise.resolve(null);
    const requested = (this.#requested ??= { ...Promise.withResolvers(), demand });
    if (demand === 'backup') requested.demand = demand;
    this.#check();
    return requested.promise;
  }

  #isPauseOver(): boolean {
    const { changePauseMs = Infinity } = this.#options;
    return this.#hasPassed(Math.max(changePauseMs, this.#last.bytes / pauseBytesPerMs), this.#attemptedAtMs);
  }

  /** True too if the clock was set back. */
  #hasPassed(milliseconds: number, sinceMs: number): boolean {
    const passedMs = this.#options.nowMs() - sinceMs;
    return passedMs < 0 || passedMs >= milliseconds;
  }

  async #hasUnsavedChange(): Promise<boolean> {
    return this.#options.changePauseMs !== undefined && (await this.#mark().catch(() => this.#savedMark)) !== this.#savedMark;
  }

  #mark(): Promise<string> {
    const { settingChanges } = this.#member;
    return this.#read('any', (tables) => `${readProgress(tables).revision} ${settingChanges}`);
  }

  /**
   * Stops the schedule and cancels a running backup. With `changePauseMs`, it first makes sure that the store has the last changes, so
   * that the stopped member can move to another machine, and rejects if it cannot.
   */
  async stop(): Promise<void> {
    const { after, store, changePauseMs } = this.#options;
    const followsChanges = changePauseMs !== undefined && !this.#stop.signal.aborted;
    if (followsChanges) {
      this.#isConfirmed = false;
      const late = Promise.withResolvers<void>();
      const cancel = after(lastBackupMsMax, late.resolve);
      await Promise.race([this.#request('changes'), late.promise]);
      cancel();
    }
    this.#stop.abort();
    this.lead(null);
    // A backup can still get its name here.
    await this.#running;
    if (!followsChanges) return;
    if (await this.#hasUnsavedChange()) throw new Error(`the last changes are in no backup at ${store.location}`);
    if (!this.#isConfirmed) throw new Error(`the backups at ${store.location} cannot be listed`);
  }

  /** `sinceMs` is the time at which this member became the leader. Null if it is none. */
  lead(sinceMs: number | null): void {
    this.#hasLooked = false;
    this.#leadingSinceMs = sinceMs;
    this.#newest = undefined;
    this.#setProblem('');
    this.#requested?.resolve(null);
    this.#requested = null;
    this.#check();
  }

  /** Starts a check if this member is the leader and none is running. */
  #check(): void {
    this.#cancel?.();
    this.#cancel = null;
    if (this.#leadingSinceMs === null || this.#running !== null || this.#stop.signal.aborted) return;
    const sinceLastMs = this.#options.nowMs() - this.#last.startedAtMs;
    if (this.#requested === null || sinceLastMs < 0 || sinceLastMs >= spacingMs) this.#running = this.#runCheck();
    else this.#cancel = this.#options.after(spacingMs - sinceLastMs, () => this.#check());
  }

  async #runCheck(): Promise<void> {
    const [requested, before, leadingSinceMs] = [this.#requested, this.#last, this.#leadingSinceMs];
    this.#requested = null;
    this.#checkedAtMs = this.#options.nowMs();
    const waitMs = await this.#takeIfDue(requested?.demand ?? null);
    this.#running = null;
    if (this.#last !== before || this.#problem !== '') this.#attemptedAtMs = this.#checkedAtMs;
    const destination = this.#options.store.location;
    if (this.#last !== before) requested?.resolve({ destination, ...this.#last });
    else requested?.resolve(this.#problem === '' ? null : { destination, problem: this.#problem });
    if (this.#requested !== null || this.#leadingSinceMs !== leadingSinceMs) this.#check();
    else this.#cancel = this.#options.after(Math.min(waitMs, timerMsMax), () => this.#check());
  }

  #setProblem(problem: string, error?: unknown): void {
    this.#problem = problem;
    this.#shortProblem = error instanceof BackupStoreError ? error.problem : problem;
  }

  /** Writes a backup if one is due. Returns the delay until the next check. */
  async #takeIfDue(demand: Demand | null): Promise<number> {
    const { store, intervalMs, guard, nowMs, log } = this.#options;
    // The first entry of a new cluster is not applied yet.
    if (this.#member.view().appliedIndex === 0) return stateWaitMs;
    try {
      const backups = await this.#timedLook();
      if (backups === null) return stateWaitMs;
      if (guard.isHeld) {
        this.#setProblem(heldProblem);
        return Math.min(intervalMs, retryMsMax);
      }
      const isForeign = await this.#findOwn(backups);
      const isDue =
        demand === 'backup' ||
        this.#needsBackup ||
        ((demand !== null || this.#isPauseOver()) && (await this.#hasUnsavedChange()));
      const waitMs = isDue || this.#own === null || (await this.#lacksKey()) ? 0 : this.#own.takenAtMs + intervalMs - nowMs();
      if (waitMs <= 0) await this.#take();
      this.#setProblem('');
      // The first backup after a restore deletes none, because the operator may need another attempt.
      this.#isRetentionDue = (this.#isRetentionDue || waitMs <= 0) && !isForeign;
      this.#retentionProblem = this.#isRetentionDue ? await this.#removeExpired() : '';
      this.#isRetentionDue = this.#retentionProblem !== '';
      this.#hidden = await this.#upkeep.hidden();
      return Math.min(waitMs <= 0 ? intervalMs : waitMs, this.#isRetentionDue ? retryMsMax : Infinity);
    } catch (error) {
      if (this.#stop.signal.aborted) return intervalMs;
      this.#failed++;
      this.#setProblem(messageOf(error), error);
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

  /** Runs {@link #lookAtStore}, and shows its start and its end to other callers. */
  async #timedLook(): Promise<StoredBackup[] | null> {
    const { nowMs, onLook } = this.#options;
    const leadingSinceMs = this.#leadingSinceMs;
    const listed = this.#lookAtStore();
    const ended = Promise.withResolvers<void>();
    this.#look = { sinceMs: nowMs(), ended: ended.promise };
    try {
      return await listed;
    } catch (error) {
      this.#setProblem(messageOf(error), error);
      throw error;
    } finally {
      this.#look = null;
      this.#hasLooked = this.#leadingSinceMs === leadingSinceMs;
      onLook();
      ended.resolve();
    }
  }

  /** Null if the state must not go to the store. */
  async #lookAtStore(): Promise<StoredBackup[] | null> {
    await this.#options.guard.refresh();
    // Read before the copy, so that a change during the copy causes a further backup.
    this.#keyTag = await this.#read('any', keyTagOf);
    if (await this.#isBlocked()) return null;
    await prepareFolder(this.#options);
    return this.#list();
  }

  async #removeExpired(): Promise<string> {
    const { changePauseMs, intervalMs, guard, nowMs } = this.#options;
    const all = await this.#list();
    if (guard.isHeld) return '';
    if (changePauseMs === undefined) return this.#upkeep.removeExpired(all, all);
    // Frequent backups would soon displace those that another attempt to restore needs.
    const isOther = await Promise.all(all.map((backup) => this.#isOfOtherHistory(backup)));
    const own = all.slice(0, isOther.includes(true) ? isOther.indexOf(true) : all.length);
    // The retention keeps the oldest of these as a regular backup.
    return this.#upkeep.removeExpired(nowMs() - (own.at(-1)?.takenAtMs ?? Infinity) < intervalMs ? own : all, all);
  }

  /** Updates the own backup from a list. Returns whether the newest backup is of another history. */
  async #findOwn([newest]: readonly StoredBackup[]): Promise<boolean> {
    if (newest !== undefined && (await this.#isOfOtherHistory(newest))) return true;
    this.#own = newest === undefined ? null : { takenAtMs: newest.takenAtMs, keyTag: newest.mark?.keyTag ?? null };
    return false;
  }

  async #lacksKey(): Promise<boolean> {
    const isOther = (): boolean => (this.#own?.keyTag ?? '') !== this.#keyTag;
    // A new leader may still be applying its log.
    if (isOther()) this.#keyTag = await this.#read('strong', keyTagOf);
    return isOther();
  }

  async #isOfOtherHistory(backup: StoredBackup): Promise<boolean> {
    if (backup.mark !== null) return backup.mark.rank !== this.#options.guard.rank;
    // A restore raises the revision by a large step. A further restore of an earlier backup lowers it.
    const growth = (tables: ReadTables): number => readProgress(tables).revision - backup.revision;
    const local = await this.#read('any', growth);
    // A new leader may still be applying its log.
    return local > restoreRevisionStep / 2 || (local < 0 && (await this.#read('strong', growth)) < 0);
  }

  #read<T>(kind: 'any' | 'strong', work: (tables: ReadTables) => T): Promise<T> {
    return this.#member.read({ ...localReadNeed(), freshness: { kind } }, work);
  }

  async #isBlocked(): Promise<boolean> {
    const { store, obstacle, log } = this.#options;
    const problem = await obstacle();
    if (problem === null) return false;
    if (problem !== this.#problem) log.warn({ folder: store.location, problem }, 'scheduled backups to the object store wait');
    this.#setProblem(problem);
    return true;
  }

  async #list(): Promise<StoredBackup[]> {
    const { store, guard, nowMs } = this.#options;
    const list = (): Promise<StoredBackup[]> => backupsOf(store, { clusterId: this.#clusterId, signal: this.#stop.signal });
    const { backups: all, isLost } = await guard.compare(store.location, list);
    if (isLost) [this.#savedMark, this.#needsBackup] = ['', true];
    this.#isConfirmed = true;
    // A backup from a wrong clock neither delays the schedule nor displaces other backups.
    const backups = all.filter((backup) => !isFromFuture(backup, nowMs()));
    this.#newest = backups[0] ?? null;
    this.#futureName = all.find((backup) => isFromFuture(backup, nowMs()))?.name;
    return backups;
  }

  async #take(): Promise<void> {
    const { store, folder, copy, guard, storageBytes, nowMs, log } = this.#options;
    const [{ signal }, { leadership }] = [this.#stop, guard];
    const missing = missingSpace(folder, storageBytes());
    if (missing !== null)
      throw new Error(`the disk of the folder has ${missing.freeBytes} bytes free, but a backup may need ${missing.neededBytes}`);
    const [temporary, markFile] = [newTemporaryPath(this.#options), newTemporaryPath(this.#options)];
    try {
      const startedAtMs = nowMs();
      const mark = await this.#mark();
      // The clock of the earlier leader can be ahead, but a restore must select this backup.
      const takenAtMs = Math.max(startedAtMs, (this.#newest?.takenAtMs ?? -Infinity) + spacingMs);
      const copied = await this.#member.backUp(temporary, { checked: true, ...copy, signal });
      // The copy can be newer than the state of the first check.
      if (await this.#isBlocked()) throw new Error(this.#problem);
      const { epoch, revision, appliedIndex: index, bytes } = copied;
      const name = backupName(this.#clusterId, takenAtMs, revision);
      await guard.store(store.location, { name, index }, leadership, async (rank) => {
        await writeFile(markFile, markContent, { mode: 0o600 });
        await store.add(markName(name, { epoch, rank, index, keyTag: this.#keyTag }), markFile, signal);
        await store.add(name, temporary, signal);
      });
      this.#newest = backupsIn([name], this.#clusterId)[0]!;
      this.#own = { takenAtMs: this.#newest.takenAtMs, keyTag: this.#keyTag };
      this.#needsBackup = false;
      this.#isConfirmed = true;
      this.#savedMark = mark;
      this.#taken++;
      this.#last = { startedAtMs, location: store.locationOf(name), revision, bytes };
      log.info({ file: this.#last.location, revision, bytes }, 'the scheduled backup is complete and verified');
    } finally {
      for (const path of [temporary, markFile]) await rm(path, { force: true });
    }
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
