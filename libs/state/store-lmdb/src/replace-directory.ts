import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { syncDirectory } from '@env-cli/system';

import { refuseIfUnusable, refuseOpenPermissions } from './data-directory.ts';
import { DirectoryLock } from './directory-lock.ts';
import { isUnused, replacedPrefix, stagingName } from './restore-directory.ts';

/** The files that belong to one state. All others stay, because users keep keys and tokens in the data directory too. */
const stateNames = [
  'identity',
  'log',
  'CURRENT',
  'founding',
  'founder',
  'restored',
  'restoring',
  'repaired',
  'seen-disks',
  'new-cluster',
  'audit',
  'stored-backups',
  'restored-access.txt',
];
const isOfState = (name: string): boolean => stateNames.includes(name) || /^state-\d+$/.test(name);

/** The complete new state has a name with the step that is due, so that a replacement continues after a crash. */
const pendingPattern = new RegExp(`^${stagingName}-(out|in)-(\\w+)$`);

/**
 * Replaces the state in a data directory, which can be the root of a volume. `fill` creates a data directory at the path that it gets.
 * Until it has succeeded, the old state is untouched. Resolves with the folder that keeps the old state, or null if there was none.
 *
 * Throws `DataDirectoryRefused`, for example while a member runs, and the errors of `fill`.
 */
export async function replaceDirectory(path: string, fill: (staging: string) => Promise<void>): Promise<string | null> {
  const absolute = resolve(path);
  if (!existsSync(join(absolute, 'identity'))) return fill(absolute).then(() => null);
  const staging = join(absolute, stagingName);
  const lock = lockOf(absolute);
  try {
    rmSync(staging, { recursive: true, force: true });
    await fill(staging);
    const id = randomBytes(4).toString('hex');
    refuseIfUnusable(absolute, () => {
      rename(absolute, stagingName, `${stagingName}-out-${id}`);
      swap(absolute);
    });
    return join(absolute, replacedPrefix + id);
  } finally {
    rmSync(staging, { recursive: true, force: true });
    lock.release();
  }
}

/** Completes a replacement that a crash has interrupted. Call it before any other use of a data directory. */
export function finishReplacement(path: string): void {
  const absolute = resolve(path);
  try {
    if (pendingIn(absolute) === undefined) return;
  } catch {
    // The next use explains a directory that is missing or unreadable.
    return;
  }
  const lock = lockOf(absolute);
  try {
    refuseIfUnusable(absolute, () => swap(absolute));
  } finally {
    lock.release();
  }
}

function lockOf(path: string): DirectoryLock {
  return refuseIfUnusable(path, () => {
    refuseOpenPermissions(path);
    return DirectoryLock.take(path);
  });
}

function pendingIn(path: string): RegExpExecArray | undefined {
  return readdirSync(path)
    .flatMap((name) => [pendingPattern.exec(name) ?? undefined])
    .find(Boolean);
}

function swap(path: string): void {
  const [pending, step, id] = pendingIn(path) ?? [];
  if (pending === undefined) return;
  const incoming = `${stagingName}-in-${id}`;
  if (step === 'out') {
    const replaced = join(path, replacedPrefix + id);
    mkdirSync(replaced, { recursive: true, mode: 0o700 });
    move(path, replaced, (name) => isOfState(name));
    rename(path, pending, incoming);
  }
  move(join(path, incoming), path, (name) => !isUnused(name));
  rmSync(join(path, incoming), { recursive: true });
}

function rename(folder: string, from: string, to: string): void {
  renameSync(join(folder, from), join(folder, to));
  syncDirectory(folder);
}

function move(from: string, to: string, isMoved: (name: string) => boolean): void {
  for (const name of readdirSync(from).filter(isMoved)) renameSync(join(from, name), join(to, name));
  syncDirectory(to);
  syncDirectory(from);
}
