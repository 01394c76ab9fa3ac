import { accessSync, constants, existsSync, mkdirSync, readdirSync, type Stats, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { assert, equalBytes, hexOf, shellWord } from '@env-cli/support';
import { syncDirectory } from '@env-cli/system';

import { isMissing, removeIfThere, temporaryPrefix } from './durable-file.ts';
import {
  type BootstrappedIdentity,
  type DirectoryIdentity,
  identityFileName,
  readIdentity,
  writeIdentity,
} from './directory-identity.ts';
import { DirectoryLock } from './directory-lock.ts';
import { DataDirectoryRefused, repairByReplacement, repairBySnapshot } from './data-directory-refused.ts';
import { Reserve } from './reserve.ts';
import { spoolPrefix } from './spool.ts';

export interface DataDirectoryOptions {
  /**
   * False to bootstrap a new cluster, which allows an empty directory. Otherwise an empty directory is refused, because its disk
   * may have been wiped.
   */
  readonly bootstrapped: boolean;
  /** Whether a bootstrapped directory must contain a state. Defaults to true; false to install another state. */
  readonly stateRequired?: boolean;
  /** Disk space to reserve for the case of a full disk, in bytes. Defaults to 16 MiB; 0 reserves none. */
  readonly reserveBytes?: number;
}

const reserveBytesDefault = 16 * 2 ** 20;

/** The data of the cluster's first entry. Written before the log and the state. */
const firstEntryFileName = 'founding';
/** The disk id of the coordinator that this member follows during a bootstrap. */
const coordinatorFileName = 'founder';
const currentFileName = 'CURRENT';
const logName = 'log';
/** The name of the state directories in messages. */
const stateNames = 'state-…';
/** Describes the restore from a backup. Written last, except for the identity. */
export const restoredFileName = 'restored';
/** Exists from the start of a restore to its end. */
export const restoringFileName = 'restoring';

/**
 * The data directory of a member. It contains `identity`, `founder`, `founding`, `log/`, `state-…/` (`CURRENT` names the valid
 * one), `seen-disks`, `reserve` and `lock`.
 *
 * The directory has mode 0700. Only one process can open it, and a directory of another member or another cluster is refused. The
 * thread that opens the directory holds its lock, so this thread must end after all threads that use the files.
 */
export class DataDirectory {
  readonly path: string;
  readonly reserve: Reserve;
  readonly #lock: DirectoryLock;
  #identity: DirectoryIdentity | null;

  private constructor(path: string, lock: DirectoryLock, reserve: Reserve, identity: DirectoryIdentity | null) {
    this.path = path;
    this.#lock = lock;
    this.reserve = reserve;
    this.#identity = identity;
  }

  /** Opens or creates a directory. Throws {@link DataDirectoryRefused}. */
  static open(path: string, options: DataDirectoryOptions): DataDirectory {
    const absolute = resolve(path);
    const lock = refuseIfUnusable(absolute, () => {
      makeIfMissing(absolute);
      refuseOpenPermissions(absolute);
      return DirectoryLock.take(absolute);
    });
    try {
      refuseUnfinishedRestore(absolute);
      const identity = refuseIfUnusable(absolute, () => readIdentity(absolute));
      if (identity === null) refuseLostIdentity(absolute, options.bootstrapped);
      else refuseIfUnusable(absolute, () => refuseLostParts(absolute, identity, options.stateRequired ?? true));
      refuseIfUnusable(absolute, () => removeLeftovers(absolute));
      const reserve = new Reserve(absolute, options.reserveBytes ?? reserveBytesDefault);
      if (!refuseIfUnusable(absolute, () => reserve.ensure()))
        refuseFullDisk(absolute, options.reserveBytes ?? reserveBytesDefault, reserve);
      return new DataDirectory(absolute, lock, reserve, identity);
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  /** The owner of the directory; null before {@link claim}. */
  get identity(): DirectoryIdentity | null {
    return this.#identity;
  }

  /** True if the state was restored from a backup. */
  get restored(): boolean {
    return existsSync(join(this.path, restoredFileName));
  }

  /** Sets the owner of the directory. Call it before any other file is created. Durable when it returns. */
  claim(identity: DirectoryIdentity & { readonly clusterId: null }): void {
    assert(this.#identity === null, 'a data directory is claimed once');
    writeIdentity(this.path, identity);
    this.#identity = identity;
  }

  /**
   * Changes the member list or token with which this directory takes part in a bootstrap. Refused if this member already follows
   * a coordinator, because that bootstrap may have been completed by the other members.
   */
  setBootstrapId(bootstrapId: Uint8Array): void {
    const found = this.#identity;
    assert(found !== null && found.clusterId === null, 'only a member that is not bootstrapped changes its bootstrap id');
    if (equalBytes(found.bootstrapId, bootstrapId)) return;
    const parts = partsOf(this.path);
    // The first entry is known and only the identity lacks it. The member list is no longer needed.
    if (parts.includes(firstEntryFileName)) return;
    if (parts.includes(coordinatorFileName)) {
      const what = 'it took part in a bootstrap with another member list or another token';
      const next =
        'Start the member with its first member list and token. If that cluster was never completed, remove the data directories of' +
        ' all its members and start them again.';
      throw new DataDirectoryRefused('other-forming', this.path, what, next);
    }
    const identity = { ...found, bootstrapId };
    writeIdentity(this.path, identity);
    this.#identity = identity;
  }

  /** Refuses the directory if its owner differs from `expected`. Missing fields are not compared. */
  expect(expected: Partial<BootstrappedIdentity>): void {
    const found = this.#identity;
    assert(found !== null, 'a data directory is claimed before it is compared');
    const { clusterId, memberId, diskId } = expected;
    if (clusterId !== undefined && (found.clusterId === null || !equalBytes(clusterId, found.clusterId))) {
      const whose = found.clusterId === null ? 'no cluster yet' : `cluster ${hexOf(found.clusterId)}`;
      const what = `it belongs to ${whose}, but this member belongs to ${hexOf(clusterId)}`;
      throw new DataDirectoryRefused('other-cluster', this.path, what, 'Start the member with the directory of its own cluster.');
    }
    if (memberId !== undefined && memberId !== found.memberId) {
      const what = `it belongs to member ${found.memberId}, but this is member ${memberId}`;
      throw new DataDirectoryRefused('other-member', this.path, what, 'Start each member with its own directory.');
    }
    if (diskId !== undefined && !equalBytes(diskId, found.diskId)) {
      const what = `its disk id is ${hexOf(found.diskId)}, but the cluster knows this member with ${hexOf(diskId)}`;
      throw new DataDirectoryRefused('other-disk', this.path, what, repairByReplacement);
    }
  }

  /**
   * Refuses a log that begins after the state ends. The entries between them are missing, because one of the two was lost or
   * replaced by an older copy. `firstIndex` is the first index in the log, or the next index if the log is empty.
   */
  expectLogFrom(firstIndex: number, appliedIndex: number): void {
    if (appliedIndex >= firstIndex - 1) return;
    const what = `its log begins at index ${firstIndex}, but its state ends at ${appliedIndex}, so the entries between them are missing`;
    throw new DataDirectoryRefused('log-starts-later', this.path, what, repairByReplacement);
  }

  /** Releases the lock. Close all files first. */
  close(): void {
    this.#lock.release();
  }
}

/**
 * Marks a directory as bootstrapped: from now on it must contain its log, its state and the first entry. Call it when these are
 * durable, and before the first vote. Durable when it returns. Has no effect if the directory is already marked.
 */
export function markBootstrapped(path: string, clusterId: Uint8Array): void {
  const found = readIdentity(path);
  assert(found !== null, 'a data directory is claimed before it is marked as bootstrapped');
  if (found.clusterId === null) writeIdentity(path, { ...found, clusterId });
  else assert(equalBytes(found.clusterId, clusterId), 'a data directory belongs to one cluster for ever');
}

export function makeIfMissing(path: string): void {
  if (statOf(path) !== null) return;
  // Node's recursive `mkdir` never returns if the parent exists but allows no new entries, as in /proc.
  makeIfMissing(dirname(path));
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    // Members that start at the same time on one machine may create the same parent directory.
    if ((error as { readonly code?: unknown }).code !== 'EEXIST') throw error;
  }
  // Make the new name durable.
  syncDirectory(dirname(path));
}

export function refuseOpenPermissions(path: string): void {
  const stats = statOf(path);
  if (stats === null || !stats.isDirectory()) {
    throw new DataDirectoryRefused(
      'directory-unusable',
      path,
      'it is not a directory',
      'Use a directory, or a path that does not exist.',
    );
  }
  // Windows has no permission bits.
  const permissions = stats.mode & 0o777;
  if (process.platform !== 'win32' && (permissions & 0o077) !== 0) {
    const what = `its permissions are 0${permissions.toString(8)}, so other users can read the secrets in it`;
    throw new DataDirectoryRefused('directory-rights', path, what, `Run: chmod 700 ${shellWord(path)}`);
  }
  accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
}

/** Removes temporary files and spools that a crash left behind. */
function removeLeftovers(path: string): void {
  for (const name of readdirSync(path)) {
    if (name.startsWith(temporaryPrefix) || name.startsWith(spoolPrefix)) removeIfThere(join(path, name));
  }
}

/** Lists the files of a member except its identity. */
function partsOf(path: string): string[] {
  const parts = [logName, currentFileName, firstEntryFileName, coordinatorFileName];
  return readdirSync(path).filter((name) => parts.includes(name) || name.startsWith('state-'));
}

function refuseLostIdentity(path: string, bootstrapped: boolean): void {
  const rest = partsOf(path);
  if (rest.length > 0) {
    throw new DataDirectoryRefused(
      'identity-missing',
      path,
      `it contains ${rest.join(', ')}, but the file ${identityFileName} is missing`,
      `Restore ${identityFileName} from a copy of this directory. ${repairByReplacement}`,
    );
  }
  if (bootstrapped) {
    const next =
      'If this is the first start of a new cluster, start each of its members once with --bootstrap and with the same --members' +
      ' (--members=1=HOST:PORT,2=HOST:PORT,3=HOST:PORT; not needed for a cluster with one member). If the member was already part of a cluster, its disk is' +
      ` lost or --data-dir is wrong. Correct --data-dir, or: ${repairByReplacement}`;
    throw new DataDirectoryRefused('directory-wiped', path, 'it is empty, and the member was not started with --bootstrap', next);
  }
}

/**
 * Log, state and first entry are created before the identity contains a cluster id. Without a first entry there must be neither
 * log nor state.
 */
function refuseLostParts(path: string, { clusterId }: DirectoryIdentity, stateRequired: boolean): void {
  const parts = partsOf(path);
  const states = parts.filter((name) => name.startsWith('state-'));
  if (clusterId === null) {
    const made = parts.filter((name) => name === logName || name === currentFileName || states.includes(name));
    if (parts.includes(firstEntryFileName)) return;
    // A restored state has no log until the restored cluster has its first entry.
    if (existsSync(join(path, restoredFileName))) return refuseLostRestore(path, parts, states);
    if (made.length === 0) return;
    const what = `it contains ${made.join(', ')}, but ${firstEntryFileName} is missing and ${identityFileName} is older than the bootstrap`;
    throw new DataDirectoryRefused('directory-incomplete', path, what, repairByCopy);
  }
  const needed = [logName, ...(stateRequired ? [currentFileName] : []), firstEntryFileName];
  const missing = needed.filter((name) => !parts.includes(name) || isEmptyDirectory(join(path, name)));
  if (stateRequired && states.length === 0) missing.push(stateNames);
  if (missing.length === 0) return;
  const what = `it belongs to cluster ${hexOf(clusterId)}, but these parts are missing: ${missing.join(', ')}`;
  throw new DataDirectoryRefused('directory-incomplete', path, what, nextWithout(missing, states));
}

function refuseLostRestore(path: string, parts: readonly string[], states: readonly string[]): void {
  if (!parts.includes(logName) && parts.includes(currentFileName) && states.length > 0) return;
  const what = 'its state was restored from a backup and has changed since';
  throw new DataDirectoryRefused('directory-incomplete', path, what, 'Remove the directory and restore the backup again.');
}

function refuseUnfinishedRestore(path: string): void {
  if (!existsSync(join(path, restoringFileName))) return;
  const what = 'a restore into it was interrupted';
  throw new DataDirectoryRefused('restore-unfinished', path, what, "Run 'env-cli-server restore' again.");
}

function nextWithout(missing: readonly string[], states: readonly string[]): string {
  const [only] = missing;
  // Neither of these files contains a vote.
  if (missing.length === 1 && only === firstEntryFileName)
    return `Copy ${firstEntryFileName} from the data directory of another member of this cluster. It is identical on all members.`;
  if (missing.length === 1 && only === currentFileName)
    return `If ${states.join(' or ')} is intact, write its name into ${currentFileName}. Otherwise: ${repairBySnapshot}`;
  if (missing.every((name) => name === currentFileName || name === stateNames)) return repairBySnapshot;
  return repairByCopy;
}

function isEmptyDirectory(path: string): boolean {
  return statSync(path).isDirectory() && readdirSync(path).length === 0;
}

const repairByCopy = `If the missing files were moved, move them back, but do not use an older copy. Otherwise: ${repairByReplacement}`;

function refuseFullDisk(path: string, reserveBytes: number, reserve: Reserve): never {
  const freeBytes = reserve.freeBytes();
  const what = `the disk has ${freeBytes} free bytes, and the member needs ${reserve.neededBytes} to start: ${reserveBytes} as a reserve, and space to work`;
  throw new DataDirectoryRefused(
    'no-space',
    path,
    what,
    `Free at least ${reserve.neededBytes} bytes on this disk or enlarge it, then start the member again.`,
  );
}

/** Converts a file system error into a refusal that names the directory. */
export function refuseIfUnusable<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof DataDirectoryRefused) throw error;
    const { code, message } = error as { readonly code?: unknown; readonly message?: unknown };
    const next = 'Use a directory that the user of this process can create, read and write.';
    throw new DataDirectoryRefused(
      'directory-unusable',
      path,
      `it cannot be used (${String(code)}: ${String(message)})`,
      next,
      error,
    );
  }
}

function statOf(path: string): Stats | null {
  try {
    return statSync(path);
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}
