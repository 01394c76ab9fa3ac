import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { positionOf } from '@env-cli/environments';
import {
  backupName,
  backupsIn,
  type BackupStore,
  BackupStoreError,
  type NamedBackup,
  nameStartOf,
} from '@env-cli/provider-registry';
import { replaceFileAsync } from '@env-cli/store-lmdb';
import { formatTime, hexOf } from '@env-cli/support';

import type { Log } from '../../../base/observability/log.ts';
import type { OptionValues } from '../../../base/options/table.ts';
import { stateBytes } from '../../../base/storage.ts';
import { localReadNeed } from '../../../calls/secrets/keyring-proposals.ts';
import type { Member } from '../../../member/member.ts';
import { copyState, type Destination, newTemporaryPath, prepareFolder } from './destination.ts';
import { wayBackCommand } from './restore-command.ts';

export interface KeptOptions {
  /** With stores that no schedule uses. */
  readonly destinations: readonly Destination[];
  readonly options: OptionValues;
  readonly log: Pick<Log, 'warn' | 'info'>;
  /** A monotonic clock, in milliseconds. */
  readonly nowMs: () => number;
}

export interface KeptBackup {
  /** The path or the URL. */
  readonly location: string;
  readonly featureLevel: number;
  /** The earliest time of its deletion. */
  readonly untilMs: number;
  /** Restores it in place of the state. Empty unless the member is standalone. */
  readonly command: string;
}

export const hourMs = 3_600_000;
export const keptHours = 30 * 24;

/** For this many milliseconds, further attempts to raise the level use the same backup. */
export const reuseMsMax = 600_000;

/** The least time in milliseconds between two lists of a bucket for status calls. */
const chargedLookPauseMs = 60_000;

const fileName = 'kept-backups';

/** The ending of a name. No version takes such a file for a scheduled backup, so no retention deletes it. */
const ending = /\.level-(\d+)-e(\d+)\.backup$/;

/** The hours for which this member has seen each backup, by place and name. */
type Hours = Record<string, Record<string, number>>;

/**
 * The backups from before a raise of the feature level (docs/decisions/0182-way-back.md). Their age is the time for which this member
 * has run since, so that no clock can shorten it.
 */
export class KeptBackups {
  readonly #member: Member;
  readonly #options: KeptOptions;
  readonly #clusterId: string;
  readonly #path: string;
  readonly #hours: Hours;
  readonly #stop = new AbortController();
  #saved: string;
  #stored: { readonly level: number; readonly atMs: number; readonly locations: readonly string[] } | null = null;
  #lookedAtMs = -Infinity;
  /** Only one piece of work uses the stores at a time. */
  #work: Promise<unknown> | null = null;

  constructor(member: Member, options: KeptOptions) {
    this.#member = member;
    this.#options = options;
    this.#clusterId = hexOf(member.identity.clusterId);
    this.#path = join(options.options['server.data_dir'], fileName);
    this.#hours = readHours(this.#path);
    this.#saved = JSON.stringify(this.#hours);
  }

  /** As of the last list of each place. */
  all(): KeptBackup[] {
    return this.#options.destinations.flatMap(({ store }) =>
      Object.entries(this.#hours[store.location] ?? {}).map(([name, hours]) => {
        const [location, featureLevel] = [store.locationOf(name), Number(ending.exec(name)?.[1])];
        const untilMs = Date.now() + Math.max(0, keptHours - hours) * hourMs;
        return { location, featureLevel, untilMs, command: wayBackCommand(location, featureLevel, this.#options.options) };
      }),
    );
  }

  /**
   * Call it before each raise from `level`. Resolves with null if the raise can follow: one place has the backup, or there is none.
   * Otherwise it resolves with the problem and the next step. Rejects with `MemberUnavailable`.
   */
  async storeBeforeRaise(level: number): Promise<string | null> {
    if (this.#options.destinations.length === 0) return null;
    while (this.#work !== null) await this.#work;
    return this.#run(() => this.#storeAll(level));
  }

  /** Ages the backups of all places, and deletes those whose time has passed. Call it once in each hour, also on a follower. */
  async passHour(): Promise<void> {
    if (this.#work === null) await this.#run(() => this.#atEach(this.#options.destinations, (store) => this.#age(store)));
  }

  /** Lists the places with known backups again, so that the status names no lost one. */
  async look(): Promise<void> {
    const { destinations, nowMs } = this.#options;
    const mayPay = nowMs() - this.#lookedAtMs >= chargedLookPauseMs;
    const places = destinations.filter(({ store, isListCharged }) => store.location in this.#hours && (mayPay || !isListCharged));
    if (this.#work !== null || places.length === 0) return;
    if (mayPay) this.#lookedAtMs = nowMs();
    await this.#run(() => this.#atEach(places, (store) => this.#list(store)));
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#work;
  }

  #run<T>(work: () => Promise<T>): Promise<T> {
    const result = work().finally(async () => {
      // The next call reads the credentials again.
      for (const { store } of this.#options.destinations) store.close();
      await this.#save();
      this.#work = null;
    });
    this.#work = result.catch(() => undefined);
    return result;
  }

  /** The schedule of the leader reports a place that fails. */
  async #atEach(places: readonly Destination[], work: (store: BackupStore) => Promise<unknown>): Promise<void> {
    await Promise.allSettled(places.map(({ store }) => work(store)));
  }

  async #storeAll(level: number): Promise<string | null> {
    const { destinations, log, nowMs } = this.#options;
    // A new leader may still be applying its log.
    const { featureLevel } = await this.#member.read({ ...localReadNeed(), freshness: { kind: 'strong' } }, positionOf);
    if (featureLevel !== level || (await this.#hasRecent(level))) return null;
    const [locations, failures]: [string[], string[]] = [[], []];
    for (const destination of destinations) {
      try {
        locations.push(await this.#storeAt(destination, level));
      } catch (error) {
        const cause = error instanceof BackupStoreError ? error.problem : (error as Error).message;
        failures.push(`${destination.store.location}: ${cause.replace(/\.$/, '')}`);
      }
    }
    if (locations.length === 0)
      return `the raise waits for a backup, which is the way back. ${failures.join('; ')}. Repair that place, or name another one in backup.directory or backup.url`;
    this.#stored = { level, atMs: nowMs(), locations };
    for (const problem of failures) log.warn({ problem }, 'a place has not stored the backup from before the raise');
    for (const { location: file, untilMs, command } of this.all().filter(({ location }) => locations.includes(location)))
      log.info(
        { file, until: formatTime(new Date(untilMs)), ...(command && { command }) },
        `a backup of feature level ${level} is kept as the way back to the earlier version (docs/guide/upgrading.md)`,
      );
    return null;
  }

  async #hasRecent(level: number): Promise<boolean> {
    const { destinations, nowMs } = this.#options;
    const stored = this.#stored;
    if (stored?.level !== level || nowMs() - stored.atMs >= reuseMsMax) return false;
    await this.#atEach(destinations, (store) => this.#list(store));
    return this.all().some(({ location }) => stored.locations.includes(location));
  }

  async #storeAt(place: Destination, level: number): Promise<string> {
    const { store, temporaryPrefix, isListCharged } = place;
    const { signal } = this.#stop;
    // The schedule deletes the files with its own prefix. That of a bucket is random.
    const destination = isListCharged ? place : { ...place, temporaryPrefix: temporaryPrefix.replace('.new-', '.new-kept-') };
    await prepareFolder(destination);
    const earlier = await this.#list(store);
    const temporary = newTemporaryPath(destination);
    try {
      const [takenAtMs, storageBytes] = [Date.now(), stateBytes(this.#options.options['server.data_dir'])];
      const { epoch, revision } = await copyState(this.#member, destination, temporary, { storageBytes, signal });
      if ((await this.#member.read(localReadNeed(), positionOf)).featureLevel !== level)
        throw new Error('another leader has raised the level');
      const end = `.level-${level}-e${epoch}.backup`;
      const name = backupName(this.#clusterId, takenAtMs, revision).replace(/\.backup$/, end);
      await store.add(name, temporary, signal);
      (this.#hours[store.location] ??= {})[name] = 0;
      // No raise has followed these. A higher revision would show that this member runs on an old copy of its data.
      for (const other of earlier)
        if (other.name !== name && other.name.endsWith(end) && other.revision <= revision) await this.#remove(store, other.name);
      return store.locationOf(name);
    } finally {
      await rm(temporary, { force: true });
    }
  }

  async #age(store: BackupStore): Promise<void> {
    const known = this.#hours[store.location] ?? {};
    for (const { name } of await this.#list(store)) {
      // The first hour can have been short, so it does not count.
      if (name in known && ++this.#hours[store.location]![name]! > keptHours) await this.#remove(store, name);
    }
  }

  async #list(store: BackupStore): Promise<NamedBackup[]> {
    const files = await store.list(nameStartOf(this.#clusterId), this.#stop.signal);
    const backups = files
      .filter(({ name }) => ending.test(name))
      .flatMap(({ name }) => backupsIn([name.replace(ending, '.backup')], '').map((backup) => Object.assign(backup, { name })));
    const known = this.#hours[store.location];
    if (backups.length === 0) delete this.#hours[store.location];
    else this.#hours[store.location] = Object.fromEntries(backups.map(({ name }) => [name, known?.[name] ?? 0]));
    return backups;
  }

  async #remove(store: BackupStore, name: string): Promise<void> {
    const [{ log }, file] = [this.#options, store.locationOf(name)];
    try {
      await store.remove(name, this.#stop.signal);
      delete this.#hours[store.location]![name];
      log.info({ file }, 'a backup from before a raise of the feature level was deleted');
    } catch (error) {
      log.warn(
        { file, problem: (error as Error).message },
        'a backup from before a raise of the feature level cannot be deleted',
      );
    }
  }

  async #save(): Promise<void> {
    const text = JSON.stringify(this.#hours);
    if (text === this.#saved) return;
    // A lost count only keeps a backup for longer.
    await (text === '{}' ? rm(this.#path, { force: true }) : replaceFileAsync(this.#path, Buffer.from(text))).then(
      () => (this.#saved = text),
      () => undefined,
    );
  }
}

function readHours(path: string): Hours {
  try {
    return { ...(JSON.parse(readFileSync(path, 'utf8')) as Hours) };
  } catch {
    return {};
  }
}
