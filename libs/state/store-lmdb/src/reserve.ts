import { randomFillSync } from 'node:crypto';
import { closeSync, fsyncSync, openSync, statfsSync, statSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { renameOverSync, syncDirectory } from '@env-cli/system';

import { isMissing, removeIfThere, temporaryPrefix } from './durable-file.ts';

const fileName = 'reserve';
const temporaryName = `${temporaryPrefix}reserve`;
const chunkBytes = 2 ** 20;

/** The reserve is created only if this multiple of its size is free. */
const headroomFactor = 2;

/**
 * Reserved disk space. On a full disk it is released, which leaves space for the last log segment, the last checkpoint and the
 * replay at the next start. Without it, an operator would have to repair a full disk manually.
 */
export class Reserve {
  readonly #path: string;
  readonly #bytes: number;

  constructor(directory: string, bytes: number) {
    this.#path = join(directory, fileName);
    this.#bytes = bytes;
  }

  /** True if the space is reserved: the file must have all its blocks, not only its length. */
  get held(): boolean {
    try {
      const { size, blocks } = statSync(this.#path);
      return size >= this.#bytes && blocks * 512 >= this.#bytes;
    } catch (error) {
      if (isMissing(error)) return false;
      throw error;
    }
  }

  /** The free space that the creation of the reserve needs. */
  get neededBytes(): number {
    return headroomFactor * this.#bytes;
  }

  /** Creates the reserve if it is missing. Returns false if less than twice its size is free. */
  ensure(): boolean {
    if (this.held) return true;
    this.release();
    if (this.freeBytes() < this.neededBytes) return false;
    try {
      this.#write();
      return true;
    } catch (error) {
      removeIfThere(join(dirname(this.#path), temporaryName));
      const { code } = error as { code?: unknown };
      if (code === 'ENOSPC' || code === 'EDQUOT') return false;
      throw error;
    }
  }

  /** Releases the space. Can be called repeatedly. */
  release(): void {
    removeIfThere(this.#path);
  }

  /** The disk space available to this process. */
  freeBytes(): number {
    const { bavail, bsize } = statfsSync(dirname(this.#path));
    return bavail * bsize;
  }

  #write(): void {
    const temporary = join(dirname(this.#path), temporaryName);
    // Use random bytes: a file system with compression or sparse files would reserve nothing for zeros.
    const chunk = new Uint8Array(chunkBytes);
    const file = openSync(temporary, 'w', 0o600);
    try {
      for (let at = 0; at < this.#bytes;)
        at += writeSync(file, randomFillSync(chunk), 0, Math.min(chunkBytes, this.#bytes - at), at);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameOverSync(temporary, this.#path);
    syncDirectory(dirname(this.#path));
  }
}
