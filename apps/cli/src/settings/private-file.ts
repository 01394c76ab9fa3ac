import { chmodSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { inheritOwner, isOtherProcess, makeHomeFolder, renameOverSync } from '@env-cli/system';

import { refusedError } from '../errors/cli-error.ts';

/** Like {@link writePrivateFile}, for the settings in a home. They stay usable for its owner after a run as root. */
export function writeSettingsFile(path: string, content: string): void {
  writePrivateFile(path, content, { isInHome: true });
}

/** Replaces a file atomically. Only its owner can read it. */
export function writePrivateFile(path: string, content: string | Buffer, { isInHome = false } = {}): void {
  const temporaryPath = temporaryPathOf(path, process.pid);
  try {
    if (isInHome) makeHomeFolder(dirname(path));
    else mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(temporaryPath, content, { mode: 0o600, flush: true });
    // An existing temporary file keeps its old mode.
    chmodSync(temporaryPath, 0o600);
    if (isInHome) inheritOwner(temporaryPath);
    renameOverSync(temporaryPath, path);
  } catch (error) {
    rmSync(temporaryPath, { force: true });
    throw refusedError(`cannot write ${path}: ${(error as Error).message}`);
  }
  removeLeftovers(path);
}

/**
 * The name differs from those that users give to their own copies, such as `master.key.2026`.
 * The process id comes last, so that `unsentNames` matches the file and no job sends it to a machine.
 */
export function temporaryPathOf(path: string, pid: number): string {
  return `${path}.env-cli-tmp.${pid}`;
}

/** The temporary file of a killed write can contain a key or a token, which would remain after its replacement. */
function removeLeftovers(path: string): void {
  try {
    for (const name of readdirSync(dirname(path))) {
      const pid = Number(name.split('.').at(-1));
      const leftover = temporaryPathOf(path, pid);
      if (name === basename(leftover) && !isOtherProcess(pid)) rmSync(leftover, { force: true });
    }
  } catch {
    // The write has succeeded, also in a directory that this user cannot list.
  }
}
