import { existsSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

import { alarmRequiringStop, StateMachine } from '@env-cli/environments';
import { readClusterIdentity } from '@env-cli/keyspace';
import { LogFile } from '@env-cli/log-file';
import type { Entry, Index } from '@env-cli/raft';
import { type BackupFacts, checkBackup } from '@env-cli/snapshot-file';
import { DataDirectory, openState, readRepaired, spool, type Store, syncFile } from '@env-cli/store-lmdb';
import { assert } from '@env-cli/support';
import { renameOverSync, syncDirectoryIfSupported } from '@env-cli/system';

import { softwareVersion } from '../../base/version.ts';
import { alarmMessage } from '../../features/cluster/integrity/alarm-messages.ts';
import { storePositionOf } from '../../member/snapshots/store-position.ts';

export interface RecoverOptions {
  /** The data directory of a stopped member. */
  readonly dataDir: string;
  /** The backup file to create. It must not exist. */
  readonly to: string;
  readonly mapBytes?: number;
}

export interface RecoverResult {
  readonly backup: BackupFacts;
  readonly memberId: number;
  /** The last entry in the backup, which is the last one in the log. */
  readonly last: { readonly index: number; readonly term: number };
  /** Number of entries that were only in the log. */
  readonly replayed: number;
}

/** A recovery was refused. The message names the problem and the next step. */
export class RecoveryRefused extends Error {
  override readonly name = 'RecoveryRefused';
}

/** The directory belongs to a member that has never been part of a cluster. */
export class NothingToRecover extends RecoveryRefused {}

/** Maximum size in bytes of the entries that are applied in one transaction. */
const replayBytesMax = 4 * 1024 * 1024;

/**
 * Creates a backup from the disk of one member, when the majority of the disks in a cluster is lost. The backup contains the
 * state and the complete log.
 *
 * It is unknown which entries at the end of the log were committed, so all of them are applied. The backup therefore contains
 * every acknowledged write that reached this disk, and it may contain writes that were not acknowledged. Data that was only on
 * the lost disks is lost.
 *
 * The data directory stays usable for its member. A start returns to the last checkpoint, before the entries that are applied
 * here.
 *
 * Throws {@link RecoveryRefused}, `DataDirectoryRefused`, `LogFileError`, `StoreFailed`, `BackupRefused` and
 * `UnsupportedVersion`. After an error, no backup file remains.
 */
export async function recoverBackup({ dataDir, to, mapBytes }: RecoverOptions): Promise<RecoverResult> {
  if (!existsSync(dataDir))
    throw new RecoveryRefused(`${dataDir}: the directory does not exist. Name the data directory of a member`);
  const path = resolve(to);
  if (existsSync(path)) throw new RecoveryRefused(`${to}: the file exists and is not overwritten. Name a new file`);
  if (!existsSync(dirname(path)))
    throw new RecoveryRefused(
      `${to}: the directory ${dirname(path)} does not exist. Create it, or name a file in another directory`,
    );
  const directory = DataDirectory.open(dataDir, { bootstrapped: true, reserveBytes: 0 });
  try {
    const { identity } = directory;
    if (identity === null || identity.clusterId === null) {
      const what = 'its cluster was never bootstrapped, so there is nothing to recover';
      throw new NothingToRecover(`${dataDir}: ${what}. Name the data directory of a member that was part of a cluster`);
    }
    const { clusterId, memberId, diskId } = identity;
    const failure = Promise.withResolvers<never>();
    // Avoids an unhandled rejection if the disk fails while no step waits for it.
    failure.promise.catch(() => undefined);
    const log = await LogFile.open({
      directory: join(directory.path, 'log'),
      identity: { clusterId, memberId, diskId },
      onFailure: failure.reject,
      createIfEmpty: false,
    });
    const closings = [() => log.close()];
    try {
      const owner = { clusterId, memberId };
      const store = await openState(directory.path, {
        owner,
        readPosition: storePositionOf,
        ...(mapBytes === undefined ? {} : { mapBytes }),
      });
      closings.unshift(() => store.abandon());
      const replayed = await Promise.race([replay(log, store), failure.promise]);
      refuseIfAlarmed(dataDir, store, memberId);
      const backup = await writeBackup(path, store, { clusterId, memberId });
      return { backup, memberId, last: lastEntryOf(store), replayed };
    } finally {
      for (const close of closings) await close();
    }
  } finally {
    directory.close();
  }
}

/** Applies the log entries after the state. Returns their number. */
async function replay(log: LogFile, store: Store): Promise<number> {
  const machine = new StateMachine();
  const from = store.opened.appliedIndex + 1;
  const { lastIndex, previous } = log.contents;
  if (previous.index >= from) {
    throw new RecoveryRefused(
      `${store.path}: the log begins after index ${previous.index}, but the state ends at ${from - 1}, so entries are missing. Recover from the directory of another member`,
    );
  }
  for (let next = from; next <= lastIndex;) {
    const entries = await new Promise<Entry[]>((done) => log.read(next as Index, (lastIndex + 1) as Index, replayBytesMax, done));
    assert(entries.length > 0, 'the log can read all entries that it contains');
    store.transact((tables) => {
      const transaction = machine.begin(tables);
      for (const entry of entries) transaction.apply(entry);
      transaction.finish();
    });
    next += entries.length;
  }
  return Math.max(0, lastIndex - from + 1);
}

function refuseIfAlarmed(dataDir: string, store: Store, memberId: number): void {
  const alarm = store.snapshot((tables) => alarmRequiringStop(tables, memberId, readRepaired(dataDir)));
  if (alarm === null) return;
  throw new RecoveryRefused(`${dataDir}: ${alarmMessage(alarm)}. Recover from the directory of another member`);
}

/**
 * Returns the last applied entry after the replay. This is the end of the log, or of a snapshot that was installed before the log
 * was reset.
 */
function lastEntryOf(store: Store): { readonly index: number; readonly term: number } {
  const { appliedIndex, appliedTerm } = store.snapshot(storePositionOf);
  return { index: appliedIndex, term: appliedTerm };
}

/** Writes the state to a backup file. The file gets its name only after it was verified. */
async function writeBackup(
  path: string,
  store: Store,
  { clusterId, memberId }: { readonly clusterId: Uint8Array; readonly memberId: number },
): Promise<BackupFacts> {
  const temporary = join(dirname(path), `.${basename(path)}.part`);
  rmSync(temporary, { force: true });
  const pin = store.pin();
  try {
    if (readClusterIdentity(pin.tables) === null)
      throw new NothingToRecover(
        `${store.path}: the state and the log contain no cluster. Recover from the directory of another member`,
      );
    const backup = { takenAtMs: Date.now(), memberId, version: softwareVersion };
    await spool(temporary, pin.tables, { clusterId, position: storePositionOf(pin.tables), backup });
    await syncFile(temporary);
    const facts = await checkBackup(temporary);
    renameOverSync(temporary, path);
    await syncDirectoryIfSupported(dirname(path));
    return facts;
  } finally {
    pin.release();
    rmSync(temporary, { force: true });
  }
}
