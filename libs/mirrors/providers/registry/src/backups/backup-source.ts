import { stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { shellWord } from '@env-cli/support';

import { type MarkedBackup, marksIn, newestState } from './backup-marks.ts';
import { backupsIn, isFromFuture, nameStartOf } from './backup-name.ts';
import { type BackupStore, BackupStoreError, type StoredFile } from './backup-store.ts';
import { DirectoryStore } from './directory-store.ts';
import { ObjectStore } from './object-store.ts';
import type { StoreSettings } from './open-bucket.ts';
import { isUrl, parseStoreUrl, type StoreUrl, storeUrlForms } from './store-url.ts';
import { temporaryFolder } from './temporary-folder.ts';

/** Where a command reads backups. */
export interface BackupSource {
  /** A file, a directory, or the URL of an object or of a prefix. A URL that ends in `.backup` names an object. */
  readonly location: string;
  /** Selects among the backups of a directory or prefix. Empty: all clusters. */
  readonly clusterId: string;
  readonly settings: StoreSettings;
  readonly signal: AbortSignal;
  /** Receives a sentence about a backup behind a delete marker. */
  readonly warn?: (message: string) => unknown;
}

export interface StoredBackup extends MarkedBackup, StoredFile {
  /** The URL or the path. */
  readonly url: string;
}

/** `hidden`: behind a delete marker. */
export type Visibility = 'visible' | 'hidden';

/** Returns the scheduled backups in a directory or below a prefix, newest first. Rejects with {@link BackupStoreError}. */
export async function listStoredBackups(source: BackupSource, which: Visibility = 'visible'): Promise<StoredBackup[]> {
  const { location, settings } = source;
  const store = isUrl(location) ? new ObjectStore(urlOf(location), settings) : new DirectoryStore(location);
  try {
    return await backupsOf(store, source, which);
  } catch (error) {
    throw diskError(error, `cannot list ${location}`, 'Name a directory that you can read, or a URL');
  } finally {
    store.close();
  }
}

/**
 * Calls `work` with a local file of the backup, or of the newest one of a directory or prefix. `origin` is its URL or path. A download is
 * deleted afterwards. Rejects with {@link BackupStoreError} or with the error of `work`.
 */
export async function withStoredBackup<T>(source: BackupSource, work: (file: string, origin: string) => Promise<T>): Promise<T> {
  const { location } = source;
  if (!isUrl(location)) {
    // The reader of the backup explains a missing file.
    const isDirectory = (await stat(location).catch(() => null))?.isDirectory() === true;
    const file = isDirectory ? newestOf(await listStoredBackups(source), source).url : location;
    return work(file, file);
  }
  const folder = await temporaryFolder().catch(refuseDownload);
  try {
    const file = join(folder.path, 'download');
    const origin = await download(source, file).catch(refuseDownload);
    return await work(file, origin).catch((error: unknown) => {
      // The user does not know the temporary file.
      if (error instanceof Error && error.message.includes(file)) error.message = error.message.replaceAll(file, origin);
      throw error;
    });
  } finally {
    folder.remove();
  }
}

async function download(source: BackupSource, file: string): Promise<string> {
  const { location, settings, signal } = source;
  const url = urlOf(location);
  const name = url.path.at(-1) ?? '';
  const isObject = name.endsWith('.backup');
  const store = new ObjectStore(isObject ? { ...url, path: url.path.slice(0, -1) } : url, settings);
  try {
    const found = isObject ? await namedObject(store, name, source) : await newestObject(store, source);
    await store.download(found, file, signal);
    return store.locationOf(found.name);
  } finally {
    store.close();
  }
}

async function namedObject(store: ObjectStore, name: string, { location, signal, warn }: BackupSource): Promise<StoredFile> {
  const visible = await store.find(name, signal);
  if (visible !== undefined) return visible;
  let unchecked = '';
  const all = await store.listHidden(name, signal).catch((error: unknown) => {
    if (!(error instanceof BackupStoreError)) throw error;
    unchecked = `. It can be behind a delete marker: ${error.problem}`;
    return [];
  });
  const hidden = all.find((file) => file.name === name);
  if (hidden === undefined)
    throw new BackupStoreError('not-found', `${location} does not exist. Find the backup with 'env-cli backup list'${unchecked}`);
  await warn?.(`${name} was deleted. Reading it from behind its delete marker.`);
  return hidden;
}

/** A hidden backup is never selected, because an administrator may have deleted it for a reason. */
async function newestObject(store: ObjectStore, source: BackupSource): Promise<StoredFile> {
  const visible = await backupsOf(store, source);
  // The right to list versions is optional.
  const [hidden] = await backupsOf(store, source, 'hidden').catch(() => []);
  if (hidden !== undefined && hidden.takenAtMs > (visible[0]?.takenAtMs ?? -Infinity)) {
    const problem = `is behind a delete marker. To use it, name ${shellWord(hidden.url)}`;
    if (visible.length === 0) throw new BackupStoreError('not-found', `each backup in ${source.location} ${problem}`);
    await source.warn?.(`A newer backup ${problem}`);
  }
  return newestOf(visible, source);
}

/** Returns the scheduled backups in a store, newest first. */
export async function backupsOf(
  store: BackupStore,
  { clusterId, signal }: Pick<BackupSource, 'clusterId' | 'signal'>,
  which: Visibility = 'visible',
): Promise<StoredBackup[]> {
  const listed = await store[which === 'visible' ? 'list' : 'listHidden'](nameStartOf(clusterId), signal);
  const files = new Map(listed.map((file) => [file.name, file]));
  // A mark is stored before its backup, so this order finds the mark of each listed backup.
  const dotFiles = which === 'visible' && files.size > 0 ? await store.list(`.${nameStartOf(clusterId)}`, signal) : [];
  const marks = marksIn(dotFiles.map(({ name }) => name));
  return backupsIn([...files.keys()], clusterId).map((backup) =>
    Object.assign(backup, files.get(backup.name)!, { url: store.locationOf(backup.name), mark: marks.get(backup.name) ?? null }),
  );
}

function newestOf(backups: readonly StoredBackup[], { location, clusterId }: BackupSource): StoredBackup {
  const newest = newestState(backups);
  if (newest === undefined) {
    const problem = `${location} contains no scheduled backup${clusterId && ` of the cluster ${clusterId}`}`;
    throw new BackupStoreError('not-found', `${problem}. Check the path, or name a file that ends in .backup`);
  }
  if (newest.mark === null && isFromFuture(newest, Date.now())) {
    const problem = `${newest.url} has a time in the future, so the newest backup is unknown`;
    throw new BackupStoreError('refused', `${problem}. Check the clocks, or name one backup from 'env-cli backup list'`);
  }
  // After a loss, the newest backup can be that of a new, empty cluster.
  const other = backups.find(({ cluster }) => cluster !== newest.cluster);
  if (other === undefined) return newest;
  const problem = `${location} contains backups of several clusters, such as ${newest.cluster} and ${other.cluster}`;
  throw new BackupStoreError('refused', `${problem}. Name one backup from 'env-cli backup list'`);
}

function urlOf(location: string): StoreUrl {
  const url = parseStoreUrl(location);
  if (url === null) throw new BackupStoreError('invalid-url', `the URL of backups must be ${storeUrlForms}`);
  return url;
}

function refuseDownload(error: unknown): never {
  throw diskError(error, `cannot download the backup to ${tmpdir()}`, 'Free space there, or name another directory in TMPDIR');
}

function diskError(error: unknown, problem: string, next: string): unknown {
  const { code, errno } = error as NodeJS.ErrnoException;
  return errno === undefined ? error : new BackupStoreError('refused', `${problem} (${code}). ${next}`);
}
