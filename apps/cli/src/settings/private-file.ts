import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import { inheritOwner, makeHomeFolder, renameOverSync } from '@env-cli/system';

import { refusedError } from '../errors/cli-error.ts';

/** Like {@link writePrivateFile}, for the settings in a home. They stay usable for its owner after a run as root. */
export function writeSettingsFile(path: string, content: string): void {
  writePrivateFile(path, content, { isInHome: true });
}

/** Replaces a file atomically. Only its owner can read it. */
export function writePrivateFile(path: string, content: string | Buffer, { isInHome = false } = {}): void {
  const temporaryPath = `${path}.${process.pid}`;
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
}
