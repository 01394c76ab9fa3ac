import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ReadPosition } from '@env-cli/snapshot-file';
import { syncDirectory } from '@env-cli/system';

import type { StateOwner } from './checkpoint.ts';
import { makeIfMissing, refuseOpenPermissions, restoredFileName, restoringFileName, refuseIfUnusable } from './data-directory.ts';
import { replaceFile, temporaryPrefix } from './durable-file.ts';
import { type DirectoryIdentity, identityFileName, writeIdentity } from './directory-identity.ts';
import { DirectoryLock } from './directory-lock.ts';
import { DataDirectoryRefused } from './data-directory-refused.ts';
import { spoolPrefix } from './spool.ts';
import { buildState, type Fill, switchState } from './state-directory.ts';

export interface RestoreOptions {
  readonly owner: StateOwner;
  readonly readPosition: ReadPosition;
  readonly mapBytes?: number;
  /** Writes the rows. If it throws, the restore is undone. */
  readonly fill: Fill;
  /** The identity of the directory and the description of the restore. Called after all rows were written. */
  readonly claim: () => { readonly identity: DirectoryIdentity & { readonly clusterId: null }; readonly restored: Uint8Array };
}

/** The files in an unused directory. A refused start leaves the lock and the reserve. A standalone member has its key there. */
const unused = ['lock', 'lost+found', 'reserve', 'master.key', 'saved-keys'];

/** The folder in which `replaceDirectory` builds the new state, and the start of those that keep an old one. */
export const stagingName = 'replacement';
export const replacedPrefix = 'replaced-';

/** Whether a file in a data directory is no part of its state. */
export function isUnused(name: string): boolean {
  // A crash can happen before the rename of the marker file.
  return (
    unused.includes(name) ||
    name === stagingName ||
    [replacedPrefix, temporaryPrefix, spoolPrefix].some((prefix) => name.startsWith(prefix))
  );
}

/** The files that a restore creates. */
const made = new RegExp(`^(state-\\d+|CURRENT|reserve|${restoredFileName}|${identityFileName}|\\${temporaryPrefix}.*)$`);

/**
 * Creates the data directory of a member with a restored state. The directory must be missing, empty, or left by an interrupted
 * restore.
 *
 * A marker file exists until everything is durable. After a crash, a member refuses to start with the directory, and another
 * restore starts from the beginning. Throws {@link DataDirectoryRefused}, `StoreFailed` if the disk fails or is full, and the
 * errors of `fill`. The directory is then in its previous state.
 */
export async function restoreDirectory(path: string, options: RestoreOptions): Promise<void> {
  const absolute = resolve(path);
  const existed = existsSync(absolute);
  const lock = refuseIfUnusable(absolute, () => {
    makeIfMissing(absolute);
    refuseOpenPermissions(absolute);
    return DirectoryLock.take(absolute);
  });
  let mine = false;
  try {
    refuseIfUnusable(absolute, () => begin(absolute));
    mine = true;
    const { path: state } = await buildState(absolute, options, options.fill);
    switchState(state);
    const { identity, restored } = options.claim();
    refuseIfUnusable(absolute, () => {
      replaceFile(join(absolute, restoredFileName), restored);
      writeIdentity(absolute, identity);
      rmSync(join(absolute, restoringFileName));
      syncDirectory(absolute);
    });
  } catch (error) {
    if (mine) clear(absolute);
    throw error;
  } finally {
    lock.release();
    if (!existed && readdirSync(absolute).every((name) => name === 'lock')) rmSync(absolute, { recursive: true });
  }
}

function begin(path: string): void {
  const there = readdirSync(path).filter((name) => !isUnused(name));
  if (there.includes(restoringFileName)) clear(path);
  else if (there.length > 0) {
    const what = `it contains ${there.slice(0, 5).join(', ')}${there.length > 5 ? ', …' : ''}, but a restore needs an empty directory`;
    throw new DataDirectoryRefused(
      'directory-used',
      path,
      what,
      `Nothing was changed. Use an empty directory, or a path that does not exist.${there.includes(identityFileName) ? ' To replace the state in it, add --replace.' : ''}`,
    );
  }
  replaceFile(join(path, restoringFileName), new Uint8Array());
}

/** Removes the files of a restore, the marker file last. */
function clear(path: string): void {
  for (const name of readdirSync(path)) if (made.test(name)) rmSync(join(path, name), { recursive: true, force: true });
  syncDirectory(path);
  rmSync(join(path, restoringFileName), { force: true });
  syncDirectory(path);
}
