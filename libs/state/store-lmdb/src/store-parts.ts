import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';

import { type Checkpoint, readCheckpoint, type StateOwner } from './checkpoint.ts';
import { dataFileName, LmdbEnvironment } from './lmdb-environment.ts';
import { Pin } from './pin.ts';
import { restoreMetaPages } from './restore-meta-pages.ts';

/** The resources of an open store. */
export interface StoreParts {
  readonly recovered: boolean;
  readonly environment: LmdbEnvironment;
  /** Pins need a separate opening. Otherwise lmdb-js would share the transaction of a pin with other readers. */
  readonly pins: LmdbEnvironment;
  /**
   * LMDB's file, opened before the first write: Linux reports a failed write-back only to descriptors that were open at that
   * time.
   */
  readonly file: number;
  readonly pin: Pin;
  readonly checkpoint: Checkpoint;
}

/**
 * Opens a state for writing: restores the meta pages of the checkpoint and pins its pages before the first write. If it throws,
 * everything is closed.
 */
export async function openParts(path: string, owner: StateOwner, mapBytes: number): Promise<StoreParts> {
  const checkpoint = readCheckpoint(path, owner);
  const recovered = restoreMetaPages(path, checkpoint);
  const opened: { file?: number; pins?: LmdbEnvironment; environment?: LmdbEnvironment } = {};
  try {
    const file = (opened.file = openSync(join(path, dataFileName), 'r+'));
    const pins = (opened.pins = new LmdbEnvironment(path, { mapBytes, rowMemory: 'shared' }));
    // Pin before any write, and opening all tables writes if one is missing. Open the existing tables before the pin, because a
    // transaction cannot read tables that were opened later.
    pins.openExistingTables();
    const pin = new Pin(pins);
    const environment = (opened.environment = new LmdbEnvironment(path, { mapBytes }));
    void environment.tables;
    return { recovered, environment, pins, file, pin, checkpoint };
  } catch (error) {
    await closeParts(opened);
    throw error;
  }
}

/** Closes the resources in reverse order. */
export async function closeParts(parts: Partial<Pick<StoreParts, 'pin' | 'environment' | 'pins' | 'file'>>): Promise<void> {
  parts.pin?.release();
  await parts.environment?.close();
  await parts.pins?.close();
  if (parts.file !== undefined) closeSync(parts.file);
}
