import { basename } from 'node:path';

import { DirectoryStore, ObjectStore, parseStoreUrl } from '@env-cli/provider-registry';
import { FederationReader } from '@env-cli/regions';
import { newSpoolPath } from '@env-cli/store-lmdb';
import { hexOf } from '@env-cli/support';

import type { Log } from '../../../base/observability/log.ts';
import { every } from '../../../base/services.ts';
import { providerSettingsOf } from '../../../base/options/provider-settings.ts';
import type { OptionValues } from '../../../base/options/table.ts';
import { localReadNeed } from '../../../calls/secrets/keyring-proposals.ts';
import type { Member } from '../../../member/member.ts';
import type { DeliveryGate } from '../../mirrors/delivery/delivery-gate.ts';
import { BackupRecord } from './backup-record.ts';
import type { Destination } from './destination.ts';
import { heldProblem, HistoryGuard } from './history-guard.ts';
import type { ScheduleState } from './schedule-state.ts';
import { type BackupOutcome, ScheduledBackups, type ScheduleOptions } from './scheduled-backups.ts';
import { uploadObstacle } from './upload-obstacle.ts';

/** As often as a member reads its keys. */
const watchMs = 1_000;

/** The time in milliseconds for which the mirrors of a new leader wait for a place that does not respond. */
const firstLookMsMax = 10_000;

type Leading = { readonly term: number } | null;

export interface SchedulesOptions extends Omit<ScheduleOptions, keyof Destination | 'guard' | 'onLook'> {
  readonly destinations: readonly Destination[];
  readonly dataDir: string;
  readonly every: typeof every;
}

/** One schedule each for `backup.directory` and `backup.url`, so that a fault of one does not stop the other. */
export class BackupSchedules implements DeliveryGate {
  readonly #schedules: readonly ScheduledBackups[];
  readonly #guard: HistoryGuard;
  readonly #nowMs: () => number;
  readonly #unsubscribe: readonly (() => void)[];
  readonly #gateListeners = new Set<(leading: Leading) => void>();
  #leading: { readonly term: number; readonly sinceMs: number } | null = null;
  #open: Leading = null;

  constructor(member: Member, { destinations, dataDir, every: repeat, ...options }: SchedulesOptions) {
    const { changePauseMs, log, nowMs } = options;
    const locations = destinations.map(({ store }) => store.location);
    const record = new BackupRecord(dataDir, locations);
    const guard = (this.#guard = new HistoryGuard(member, { record, isStandalone: changePauseMs !== undefined, log, nowMs }));
    const onLook = (): void => this.#moveGate();
    this.#nowMs = nowMs;
    this.#schedules = destinations.map((one) => new ScheduledBackups(member, { ...one, ...options, guard, onLook }));
    this.#unsubscribe = [member.onLeadership((leading) => this.#lead(leading)), repeat(watchMs, () => this.#watch())];
  }

  get hold(): string | null {
    return this.#leading !== null && this.#guard.isHeld ? heldProblem : null;
  }

  /** Whether this leader has compared its state with the backups, as far as it can, and has found no newer one. */
  get isOpen(): boolean {
    return this.#open !== null;
  }

  onOpen(listener: (leading: Leading) => void): () => void {
    if (this.#open !== null) listener(this.#open);
    this.#gateListeners.add(listener);
    return () => this.#gateListeners.delete(listener);
  }

  /** Follows the alarms and the changes of the state. Runs periodically. */
  async #watch(): Promise<void> {
    if (this.#leading === null || this.#schedules.length === 0) return;
    const wasHeld = this.#guard.isHeld;
    // The next call repeats a failed read.
    await this.#guard.refresh().catch(() => undefined);
    this.#moveGate();
    await Promise.all(this.#schedules.map((schedule) => schedule.watchState(wasHeld !== this.#guard.isHeld)));
  }

  /** Resolves when each destination has been listed, or has failed. */
  async look(): Promise<void> {
    await Promise.all(this.#schedules.map((schedule) => schedule.look()));
  }

  /** Stores a backup at each destination. With `overrule`, newer backups do not prevent that. Null if this member is not the leader. */
  async takeNow(overrule = false): Promise<BackupOutcome[] | null> {
    const outcomes = await Promise.all(this.#schedules.map((schedule) => schedule.takeNow()));
    if (!outcomes.every((outcome) => outcome !== null)) return null;
    if (!overrule || !this.#guard.isHeld) return outcomes;
    await this.#guard.overrule();
    return this.takeNow();
  }

  states(): readonly ScheduleState[] {
    return this.#schedules.map((schedule) => schedule.state());
  }

  /** Counters are sums. Gauges are those of the destination with the older backup, so that the other one cannot hide its failure. */
  figures(): Record<string, number> {
    const all = this.#schedules.map((schedule) => schedule.figures());
    const [oldest] = all.toSorted((a, b) => a.backup_last_timestamp_seconds - b.backup_last_timestamp_seconds);
    if (oldest === undefined) return {};
    const counters = ['backup_scheduled_total{outcome="taken"}', 'backup_scheduled_total{outcome="failed"}'] as const;
    return { ...oldest, ...Object.fromEntries(counters.map((name) => [name, all.reduce((sum, one) => sum + one[name], 0)])) };
  }

  async stop(): Promise<void> {
    for (const end of this.#unsubscribe) end();
    const stops = await Promise.allSettled(this.#schedules.map((schedule) => schedule.stop()));
    // The exit code then shows that a move by a restore would lose changes.
    for (const stop of stops) if (stop.status === 'rejected') throw stop.reason;
  }

  #lead(leading: Leading): void {
    this.#leading = leading && { term: leading.term, sinceMs: this.#nowMs() };
    this.#guard.lead(leading !== null);
    for (const schedule of this.#schedules) schedule.lead(this.#leading?.sinceMs ?? null);
    this.#moveGate();
  }

  #moveGate(): void {
    const [leading, schedules, guard] = [this.#leading, this.#schedules, this.#guard];
    const hasWaited =
      schedules.every(({ hasLooked }) => hasLooked) || Math.abs(this.#nowMs() - (leading?.sinceMs ?? 0)) >= firstLookMsMax;
    const open = schedules.length === 0 || (hasWaited && guard.isCurrent && !guard.isHeld) ? leading : null;
    if (open === this.#open) return;
    this.#open = open;
    for (const listener of this.#gateListeners) listener(open);
  }
}

/** The schedules that the options of a member ask for. */
export function schedulesOptionsOf(
  member: Member,
  options: OptionValues,
  storageBytes: () => number,
  log: Log,
): SchedulesOptions {
  return {
    destinations: destinationsOf(member, options),
    dataDir: options['server.data_dir'],
    intervalMs: options['backup.interval'],
    ...(options['server.standalone'] && { changePauseMs: options['backup.change_pause'] }),
    keepCount: options['backup.keep_count'],
    keepMs: options['backup.keep_time'],
    storageBytes,
    log,
    nowMs: () => Date.now(),
    every,
    after: (milliseconds, run) => {
      const timer = setTimeout(run, milliseconds);
      return () => clearTimeout(timer);
    },
  };
}

export function directoryDestination({ identity }: Member, folder: string): Destination {
  return {
    store: new DirectoryStore(folder),
    folder,
    // The prefix contains the member id, so that a member does not delete the unfinished backup of another one.
    temporaryPrefix: `.new-env-cli-${hexOf(identity.clusterId).slice(0, 8)}-member-${identity.memberId}-`,
    copy: {},
    isListCharged: false,
    obstacle: () => Promise.resolve(null),
  };
}

export function destinationsOf(member: Member, options: OptionValues): Destination[] {
  if (member.isDrill) return [];
  const local = options['backup.directory'] === '' ? [] : [directoryDestination(member, options['backup.directory'])];
  const url = parseStoreUrl(options['backup.url']);
  if (url === null) return local;
  const folder = options['server.data_dir'];
  const reader = new FederationReader();
  const settings = providerSettingsOf(options);
  const algorithm = options['backup.s3_encryption'];
  const encryption = algorithm === 'default' ? undefined : { algorithm, kmsKey: options['backup.s3_kms_key'] };
  const remote: Destination = {
    store: new ObjectStore(url, { ...settings, aws: { ...settings.aws, encryption } }),
    folder,
    // The start of a member deletes spool files.
    temporaryPrefix: basename(newSpoolPath(folder)),
    copy: { acceptsCompression: true, requiresEncryption: true },
    isListCharged: true,
    obstacle: () => member.read(localReadNeed(), (tables) => uploadObstacle(tables, options['backup.jurisdictions'], reader)),
  };
  return [...local, remote];
}
