import { closeSync, fdatasyncSync, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes } from '@env-cli/support';

import type { Checkpoint } from './checkpoint.ts';
import { isMissing } from './durable-file.ts';
import { dataFileName } from './lmdb-environment.ts';
import { DataDirectoryRefused, repairBySnapshot } from './data-directory-refused.ts';

/**
 * Restores the meta pages of a checkpoint and syncs them, which makes the state that of the checkpoint. All its pages are on
 * disk, and none was reused because the checkpoint was pinned. Returns true if transactions after the checkpoint were undone.
 *
 * A crash during this call has no effect, because the next start repeats it.
 */
export function restoreMetaPages(stateDirectory: string, checkpoint: Checkpoint): boolean {
  const path = join(stateDirectory, dataFileName);
  const file = openData(path);
  try {
    const wanted = checkpoint.metaPages.bytes;
    const { size } = fstatSync(file);
    if (size < checkpoint.dataBytes || size < wanted.length) {
      const what = `it has ${size} bytes, but had ${checkpoint.dataBytes} at its checkpoint`;
      throw new DataDirectoryRefused('state-damaged', path, what, repairBySnapshot);
    }
    const found = new Uint8Array(wanted.length);
    readSync(file, found, 0, found.length, 0);
    if (equalBytes(found, wanted)) return false;
    for (let at = 0; at < wanted.length;) at += writeSync(file, wanted, at, wanted.length - at, at);
    fdatasyncSync(file);
    return true;
  } finally {
    closeSync(file);
  }
}

function openData(path: string): number {
  try {
    return openSync(path, 'r+');
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new DataDirectoryRefused('state-damaged', path, 'the file of the state is missing', repairBySnapshot, error);
  }
}
