/** Before a start, compares the data directory with the backups (docs/decisions/0177-backups-and-histories.md). */
import { once } from 'node:events';
import { accessSync, constants, existsSync, mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import {
  BackupStoreError,
  formatStoreUrl,
  highestMarked,
  isUrl,
  listStoredBackups,
  newestState,
  parseStoreUrl,
  type StoredBackup,
} from '@env-cli/provider-registry';
import { finishReplacement } from '@env-cli/store-lmdb';
import { hexOf } from '@env-cli/support';

import { StartRefused } from '../base/options/exit-codes.ts';
import { providerSettingsOf } from '../base/options/provider-settings.ts';
import type { OptionValues } from '../base/options/table.ts';
import { BackupRecord } from '../features/cluster/backup/backup-record.ts';
import { BootstrapFiles, epochRandomRange, readFirstEntry, restoreMsOf } from '../member/bootstrap/first-entry.ts';
import { readRestoredMark } from '../member/bootstrap/restored-mark.ts';
import { emptyDirectoryRefusal, olderDirectoryRefusal } from './backup-refusals.ts';
import { dataRefusalOf } from './data-refusal.ts';

/** With one of these, the data directory has a state, or a damage that `DataDirectory` explains. */
const signsOfState = ['identity', 'log', 'CURRENT'];

/** The time in milliseconds that a member with a state waits for the list of a place. It then starts, and compares later. */
const listMsMax = 10_000;

/** Throws {@link StartRefused} if a lone member would start empty beside backups, or a standalone member with an older state. */
export async function checkAgainstBackups(options: OptionValues, signal: AbortSignal): Promise<void> {
  const dataDir = resolve(options['server.data_dir']);
  const isStandalone = options['server.standalone'];
  finishInterruptedReplacement(dataDir);
  if (signsOfState.some((name) => existsSync(join(dataDir, name)))) {
    if (isStandalone) await refuseOlderState(dataDir, options, signal);
    return;
  }
  // `server.cluster_id` already prevents the bootstrap of another cluster.
  const startsAlone = options['server.bootstrap'] && options['server.members'].length <= 1 && options['server.cluster_id'] === '';
  if (isStandalone || startsAlone) await refuseIfBackupsExist(dataDir, options, signal);
}

function finishInterruptedReplacement(dataDir: string): void {
  try {
    finishReplacement(dataDir);
  } catch (error) {
    throw dataRefusalOf(error);
  }
}

async function refuseIfBackupsExist(dataDir: string, options: OptionValues, signal: AbortSignal): Promise<void> {
  if (options['backup.directory'] !== '') makeBackupFolder(resolve(options['backup.directory']), dataDir);
  const lists = await Promise.all(placesOf(options).map((place) => backupsAt(place, '', options, signal))).catch((error) => {
    if (!(error instanceof BackupStoreError)) throw error;
    const why = 'A new server does not start until it can see that no backups of an earlier one exist';
    // The place can respond again later, so a service manager must repeat the start.
    throw new StartRefused('failed', `${error.message.replace(/\.$/, '')}. ${why}`);
  });
  const all = lists.flat().toSorted((a, b) => b.takenAtMs - a.takenAtMs);
  const last = all[0]?.cluster;
  if (last === undefined || last === options['server.start_empty']) return;
  const wanted = all.filter(({ cluster }) => cluster !== options['server.start_empty']);
  const newest = Array.from(Map.groupBy(wanted, ({ cluster }) => cluster).values(), (own) => newestState(own)!);
  throw emptyDirectoryRefusal(dataDir, newest, last, options);
}

async function refuseOlderState(dataDir: string, options: OptionValues, signal: AbortSignal): Promise<void> {
  const cluster = clusterIn(dataDir);
  if (cluster === null || cluster.isDrill) return;
  const places = placesOf(options);
  const limit = AbortSignal.any([signal, AbortSignal.timeout(listMsMax)]);
  // A network disk that hangs ignores the signal.
  const late = once(limit, 'abort').then(() => []);
  const lists = await Promise.all(
    places.map((place) => Promise.race([backupsAt(place, hexOf(cluster.clusterId), options, limit).catch(() => []), late])),
  );
  const record = new BackupRecord(dataDir, places);
  const { epoch, hasStarted } = cluster;
  const beyond = highestMarked(places.flatMap((place, at) => record.newerIn(place, lists[at]!, epoch) ?? []));
  if (hasStarted) {
    if (beyond === undefined) return;
    throw olderDirectoryRefusal(dataDir, beyond, beyond.mark.rank > record.rankAt(epoch) ? 'replaced' : 'copied', options);
  }
  // A restore supersedes only the backups that existed then. Its rank shows its time, unless it had no --standalone.
  const [rank, nowMs] = [record.rankAt(0), Date.now()];
  const isLater = ({ takenAtMs }: StoredBackup): boolean =>
    takenAtMs > restoreMsOf(rank + epochRandomRange) && takenAtMs <= nowMs;
  const isClockWrong = beyond !== undefined && restoreMsOf(beyond.mark.rank) > nowMs;
  const later = (isClockWrong ? undefined : beyond) ?? highestMarked(lists.flat().filter(isLater));
  if (rank > 0 && later !== undefined) throw olderDirectoryRefusal(dataDir, later, 'restored', options);
  if (beyond !== undefined) await record.raiseRank(beyond.mark.rank + 1);
}

/** `hasStarted` is false until the first start after a restore. Null for a directory without a cluster, or one whose damage a start explains. */
function clusterIn(
  dataDir: string,
): { readonly clusterId: Uint8Array; readonly epoch: number; readonly isDrill: boolean; readonly hasStarted: boolean } | null {
  try {
    const { firstEntry } = new BootstrapFiles(dataDir);
    if (firstEntry !== null) return { ...readFirstEntry(firstEntry), hasStarted: true };
    const restored = readRestoredMark(dataDir);
    return restored && { ...restored, hasStarted: false };
  } catch {
    return null;
  }
}

/** In the form of `BackupStore.location`. */
function placesOf({ 'backup.directory': folder, 'backup.url': text }: OptionValues): string[] {
  const url = parseStoreUrl(text);
  return [...(folder === '' ? [] : [folder]), ...(url === null ? [] : [formatStoreUrl(url)])];
}

function backupsAt(place: string, clusterId: string, options: OptionValues, signal: AbortSignal): Promise<StoredBackup[]> {
  return listStoredBackups({
    location: isUrl(place) ? place : resolve(place),
    clusterId,
    settings: providerSettingsOf(options),
    signal,
  });
}

/** A missing parent can be a volume that is not mounted, so it is created only if the data directory needs it too. */
function makeBackupFolder(folder: string, dataDir: string): void {
  try {
    if (!existsSync(folder)) mkdirSync(folder, { mode: 0o700, recursive: dirname(folder) === dirname(dataDir) });
    accessSync(folder, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    const what = `the folder for backups, ${folder}, cannot be used (${(error as NodeJS.ErrnoException).code})`;
    throw new StartRefused('data', `${what}. Create or mount it for the user of the member, or name another with --backup-dir`);
  }
}
