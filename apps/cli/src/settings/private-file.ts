import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import { renameOverSync } from '@env-cli/system';

import { refusedError } from '../errors/cli-error.ts';

/** Replaces a file atomically. Only its owner can read it. */
export function writePrivateFile(path: string, content: string | Buffer): void {
  const temporaryPath = `${path}.${process.pid}`;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(temporaryPath, content, { mode: 0o600, flush: true });
    // An existing temporary file keeps its old mode.
    chmodSync(temporaryPath, 0o600);
    renameOverSync(temporaryPath, path);
  } catch (error) {
    rmSync(temporaryPath, { force: true });
    throw refusedError(`cannot write ${path}: ${(error as Error).message}`);
  }
}
