import * as fs from 'node:fs';
import { mkdir, readdir, unlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { promisify } from 'node:util';

import { renameOver, syncDirectoryAsync } from '@env-cli/system';

/** A file descriptor. */
export type FileNumber = number;

/**
 * The file system operations that the log needs. {@link nodeFiles} implements them with Node; tests use fakes that fail or lose
 * data that was not synced.
 *
 * All functions throw or reject with the system error (`code`: `ENOSPC`, `EIO`, …).
 */
export interface FileIo {
  /** Lists the names in a directory; null if it does not exist. */
  list(directory: string): Promise<string[] | null>;
  /** Creates a directory (mode 0700) and its parents, durably. Does nothing if it exists. */
  makeDirectory(path: string): Promise<void>;
  /** Opens a file for reading and writing. `create` creates it (mode 0600) or truncates an existing one. */
  open(path: string, how: 'existing' | 'create'): Promise<FileNumber>;
  close(file: FileNumber): Promise<void>;
  sizeOf(file: FileNumber): Promise<number>;
  /**
   * Fills `into` from `position` on. Returns the number of bytes read, which is less than requested only at the end of the file.
   */
  read(file: FileNumber, into: Uint8Array, position: number): Promise<number>;
  /** Writes on the calling thread. Use it only for a few existing pages: the write is then a copy in memory. */
  writeNow(file: FileNumber, bytes: Uint8Array, position: number): void;
  /** Writes in the thread pool. */
  write(file: FileNumber, bytes: Uint8Array, position: number): Promise<void>;
  /** Makes the written data and the file size durable. Runs in the thread pool. */
  datasync(file: FileNumber): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in a directory durable. */
  syncDirectory(path: string): Promise<void>;
}

const openFile = promisify(fs.open);
const closeFile = promisify(fs.close);
const statFile = promisify(fs.fstat);
const readFile = promisify(fs.read);
const writeFile = promisify(fs.write);

export const nodeFiles: FileIo = {
  async list(directory) {
    try {
      return await readdir(directory);
    } catch (error) {
      if ((error as { code?: unknown }).code === 'ENOENT') return null;
      throw error;
    }
  },

  async makeDirectory(path) {
    // `mkdir` returns the first directory that it created. Each created directory is a new name in its parent.
    const first = await mkdir(path, { recursive: true, mode: 0o700 });
    if (first === undefined) return;
    for (let made = path; made.length >= first.length; made = dirname(made)) await nodeFiles.syncDirectory(dirname(made));
  },

  open: (path, how) => openFile(path, how === 'create' ? 'w+' : 'r+', 0o600),

  close: (file) => closeFile(file),

  async sizeOf(file) {
    return (await statFile(file)).size;
  },

  async read(file, into, position) {
    let done = 0;
    while (done < into.length) {
      const { bytesRead } = await readFile(file, into, done, into.length - done, position + done);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return done;
  },

  writeNow(file, bytes, position) {
    for (let done = 0; done < bytes.length;) done += fs.writeSync(file, bytes, done, bytes.length - done, position + done);
  },

  async write(file, bytes, position) {
    for (let done = 0; done < bytes.length;) {
      done += (await writeFile(file, bytes, done, bytes.length - done, position + done)).bytesWritten;
    }
  },

  datasync(file) {
    // Avoids `promisify` because this is the most frequent call: it runs once per batch.
    return new Promise((resolve, reject) => {
      fs.fdatasync(file, (error) => {
        if (error === null) resolve();
        else reject(error);
      });
    });
  },

  rename: renameOver,

  remove: unlink,

  syncDirectory: syncDirectoryAsync,
};
