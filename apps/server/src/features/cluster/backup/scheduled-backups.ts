import { readProgress } from '@env-cli/keyspace';
import { BackupStoreError } from '@env-cli/provider-registry';

import { localReadNeed } from '../../../calls/secrets/keyring-proposals.ts';
import type { Member } from '../../../member/member.ts';
import { BackupPlace, type PlaceOptions, spacingMs, type TakenBackup } from './backup-place.ts';
import { heldProblem } from './history-guard.ts';
import { keyTagOf } from './key-tag.ts';
import type { ScheduleState } from './schedule-state.ts';

export interface ScheduleOptions extends PlaceOptions {
  /** Called when a check has listed the store, or has failed to. */
  readonly onLook: () => void;
  /** The timer. Tests replace it. */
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

/** Number of status calls in a row that each get a new list, and the milliseconds after which one more does. The console polls. */
const lookBurst = 10;
const lookPauseMs = 60_000;

/** A backup that follows changes reads and writes at most this many bytes per millisecond of its pause: 1 MiB per second. */
const pauseBytesPerMs = 2 ** 20 / 1_000;

/** The time in milliseconds that a stop waits for the backup of the last changes. */
const lastBackupMsMax = 30_000;

/**
 * Decides when the leader looks at a store and writes a backup to it: periodically, on request, after a change of the master key,
 * and with `changePauseMs` after each change.
 */
export class ScheduledBackups {
  readonly #member: Member;
  readonly #options: ScheduleOptions;
  readonly #place: BackupPlace;
  readonly #stop = new AbortController();
  #leadingSinceMs: number | null = null;
  #problem = '';
  #shortProblem = '';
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
  /** The state at the start of the last backup. Empty after a start, because a name shows only the revision. */
  #savedVersion = '';
  #checkedAtMs = -Infinity;
  /** The start of the last check that stored a backup or could not. The pause counts from there. */
  #attemptedAtMs = -Infinity;
  #taken = 0;
  #failed = 0;
  #last: TakenBackup = { startedAtMs: 0, location: '', revision: 0, bytes: 0 };

  constructor(member: Member, options: ScheduleOptions) {
    this.#member = member;
    this.#options = options;
    this.#place = new BackupPlace(member, options, this.#stop.signal);
  }

  /** Whether a check of this leadership has listed the store, or has failed to. */
  get hasLooked(): boolean {
    return this.#hasLooked;
  }

  state(): ScheduleState {
    const { store, intervalMs, nowMs } = this.#options;
    return {
      destination: store.location,
      intervalMs,
      ...this.#place.state(),
      problem: this.#problem,
      shortProblem: this.#shortProblem,
      silentMs: this.#look === null ? 0 : nowMs() - this.#look.sinceMs,
      leadingSinceMs: this.#leadingSinceMs,
    };
  }

  figures() {
    return {
      'backup_scheduled_total{outcome="taken"}': this.#taken,
      'backup_scheduled_total{outcome="failed"}': this.#failed,
      backup_last_timestamp_seconds: Math.max(this.#last.startedAtMs, this.#place.newest?.takenAtMs ?? 0) / 1_000,
      backup_interval_seconds: this.#options.intervalMs / 1_000,
      backup_last_bytes: this.#last.bytes,
    };
  }

  /** Stores a backup that begins after this call. Null if this member is not the leader by then. */
  takeNow(): Promise<BackupOutcome | null> {
    return this.#request('backup');
  }

  /** Resolves when the state shows what the store has now. Frequent calls share a list if it costs money, or repeats a failure. */
  async look(): Promise<void> {
    const { isListCharged, nowMs } = this.#options;
    const paidUntilMs = Math.max(this.#looksPaidUntilMs, nowMs() - lookBurst * lookPauseMs) + lookPauseMs;
    if (!isListCharged && this.#problem === '') this.#check();
    else if (paidUntilMs <= nowMs()) {
      this.#looksPaidUntilMs = paidUntilMs;
      this.#check();
    }
    await this.#look?.ended;
  }

  /** Starts a check after a change of the master key, for a change that is due, for a new list, or with `isCheckDue`. Call it periodically. */
  async watchState(isCheckDue = false): Promise<void> {
    if (this.#leadingSinceMs === null || this.#running !== null) return;
    // The next call repeats a failed read.
    const keyTag = await this.#member.read(localReadNeed(), keyTagOf).catch(() => this.#place.keyTag);
    const isDue = isCheckDue || this.#hasPassed(lookIntervalMs, this.#checkedAtMs);
    if (keyTag !== this.#place.keyTag || isDue || (this.#isPauseOver() && (await this.#hasUnsavedChange()))) this.#check();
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
    return (
      this.#options.changePauseMs !== undefined && (await this.#version().catch(() => this.#savedVersion)) !== this.#savedVersion
    );
  }

  #version(): Promise<string> {
    const { settingChanges } = this.#member;
    return this.#member.read(localReadNeed(), (tables) => `${readProgress(tables).revision} ${settingChanges}`);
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
    if (this.#place.isLost || (await this.#hasUnsavedChange()))
      throw new Error(`the last changes are in no backup at ${store.location}`);
    if (!this.#isConfirmed) throw new Error(`the backups at ${store.location} cannot be listed`);
  }

  /** `sinceMs` is the time at which this member became the leader. Null if it is none. */
  lead(sinceMs: number | null): void {
    this.#hasLooked = false;
    this.#leadingSinceMs = sinceMs;
    this.#place.newest = undefined;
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
    const { store, intervalMs, guard, log } = this.#options;
    // The first entry of a new cluster is not applied yet.
    if (this.#member.view().appliedIndex === 0) return stateWaitMs;
    try {
      const isRetry = this.#problem !== '';
      if (!(await this.#timedLook())) return stateWaitMs;
      if (guard.isHeld) {
        this.#setProblem(heldProblem);
        return Math.min(intervalMs, retryMsMax);
      }
      const savesChanges = (demand !== null || isRetry || this.#isPauseOver()) && (await this.#hasUnsavedChange());
      const waitMs = demand === 'backup' || savesChanges ? 0 : await this.#place.waitMs();
      if (waitMs <= 0) await this.#take();
      this.#setProblem('');
      return Math.min(waitMs <= 0 ? intervalMs : waitMs, (await this.#place.tidy()) ? retryMsMax : Infinity);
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
  async #timedLook(): Promise<boolean> {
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

  /** Returns false if the state must not go to the store. */
  async #lookAtStore(): Promise<boolean> {
    const { store, guard, obstacle, log } = this.#options;
    await guard.refresh();
    // Read before the copy, so that a change during the copy causes a further backup.
    this.#place.keyTag = await this.#member.read(localReadNeed(), keyTagOf);
    const problem = await obstacle();
    if (problem !== null) {
      if (problem !== this.#problem) log.warn({ folder: store.location, problem }, 'scheduled backups to the object store wait');
      this.#setProblem(problem);
      return false;
    }
    await this.#place.look();
    this.#isConfirmed = true;
    return true;
  }

  async #take(): Promise<void> {
    const version = await this.#version();
    this.#last = await this.#place.take();
    this.#savedVersion = version;
    this.#isConfirmed = true;
    this.#taken++;
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
