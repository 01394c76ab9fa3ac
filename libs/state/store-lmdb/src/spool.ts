import { randomBytes } from 'node:crypto';
import { close, openSync, rmSync } from 'node:fs';
import { type FileHandle, open, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { type ReadTables, type TableName, tablesToCopy } from '@env-cli/keyspace';
import {
  blockBytesTarget,
  compressRows,
  frame,
  headerPayload,
  RowsPayload,
  type SnapshotHeader,
  trailerPayload,
} from '@env-cli/snapshot-file';
import { assert } from '@env-cli/support';

import { isDiskError, StoreFailed } from './store-failed.ts';

/** The prefix of spool files. Those that a crash left behind are removed when the data directory is opened. */
export const spoolPrefix = 'spool-';

/** Returns an unused spool name in a data directory. */
export function newSpoolPath(dataDirectory: string): string {
  return join(dataDirectory, `${spoolPrefix}${randomBytes(6).toString('hex')}`);
}

/**
 * Deletes a spool if it exists. Its name is gone at once. The system needs seconds to free gigabytes, which would cost a leader its
 * leadership. It does that when the last descriptor is closed, so the thread pool closes one after the deletion.
 */
export function removeSpool(path: string, closeLater: (descriptor: number, done: () => void) => void = close): void {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, 'r');
  } catch {
    // The file is missing, or the process has no free descriptor.
  }
  try {
    rmSync(path, { force: true });
  } finally {
    if (descriptor !== undefined) closeLater(descriptor, () => undefined);
  }
}

/** Free disk space is checked each time this number of bytes was written. */
const spaceCheckBytes = 2 ** 20;

/** Number of rows in the first read, when their size is unknown, and the maximum. */
const rowsFirst = 16;
const rowsMax = 1_024;

/**
 * Copies all pinned tables to a snapshot file. Writes one block per turn of the event loop, at the speed of the disk. The caller
 * releases the pin afterwards; until then the state file grows with each write.
 *
 * `freeBytesMin` is the disk space that must remain free for the log and the state. Without it, a copy could fill the disk and
 * stop the member. Defaults to 0.
 *
 * Returns the number of rows and bytes. Throws {@link StoreFailed} if the disk fails, and `SpoolSpaceExhausted`; the file is then
 * unusable.
 */
export async function spool(
  path: string,
  tables: ReadTables,
  header: SnapshotHeader,
  freeBytesMin = 0,
): Promise<{ readonly rows: number; readonly bytes: number }> {
  try {
    const file = await open(path, 'wx', 0o600);
    try {
      return await new SpoolWriter(file, dirname(path), freeBytesMin).write(tables, header);
    } finally {
      await file.close();
    }
  } catch (error) {
    throw isDiskError(error) ? new StoreFailed('Writing a snapshot', path, error) : error;
  }
}

/** The copy would have used disk space that must remain free. */
class SpoolSpaceExhausted extends Error {
  override readonly name = 'SpoolSpaceExhausted';
}

class SpoolWriter {
  readonly #file: FileHandle;
  readonly #directory: string;
  readonly #freeBytesMin: number;
  #nextSpaceCheckBytes = 0;
  #bytes = 0;
  #rows = 0;
  #sum = 0;

  constructor(file: FileHandle, directory: string, freeBytesMin: number) {
    this.#file = file;
    this.#directory = directory;
    this.#freeBytesMin = freeBytesMin;
  }

  async write(tables: ReadTables, header: SnapshotHeader): Promise<{ readonly rows: number; readonly bytes: number }> {
    const names = tablesToCopy(tables);
    await this.#append(headerPayload(header, names));
    let appending = Promise.resolve();
    try {
      for (const payload of this.#payloadsOf(tables, names)) {
        // The next rows overwrite the previous payload.
        await appending;
        // The thread pool compresses this block while the rows of the next one are read.
        appending =
          header.isCompressed === true ? compressRows(payload).then((bytes) => this.#append(bytes)) : this.#append(payload);
      }
    } finally {
      // Also after a failed read, because the caller then closes the file.
      await appending;
    }
    await this.#append(trailerPayload({ rows: this.#rows, sum: this.#sum }));
    return { rows: this.#rows, bytes: this.#bytes };
  }

  *#payloadsOf(tables: ReadTables, names: readonly TableName[]): Iterable<Uint8Array> {
    const payload = new RowsPayload();
    const empty = payload.length;
    for (const table of names) {
      for (const rows of chunksOf(tables, table)) {
        for (const { key, value } of rows) {
          if (payload.length > empty && payload.length + key.length + value.length > blockBytesTarget) yield payload.take();
          payload.add(table, key, value);
        }
        this.#rows += rows.length;
      }
    }
    if (payload.length > empty) yield payload.take();
  }

  async #append(payload: Uint8Array): Promise<void> {
    const block = frame(payload);
    if (this.#bytes >= this.#nextSpaceCheckBytes) await this.#checkSpace();
    for (let at = 0; at < block.length;) {
      const { bytesWritten } = await this.#file.write(block, at, block.length - at, this.#bytes + at);
      at += bytesWritten;
    }
    this.#bytes += block.length;
    this.#sum = crc32(block, this.#sum);
  }

  async #checkSpace(): Promise<void> {
    this.#nextSpaceCheckBytes = this.#bytes + spaceCheckBytes;
    if (this.#freeBytesMin === 0) return;
    const { bavail, bsize } = await statfs(this.#directory);
    if (bavail * bsize >= this.#freeBytesMin + spaceCheckBytes) return;
    const what = `a copy of the state must leave ${this.#freeBytesMin} bytes of the disk free, but after ${this.#bytes} bytes only ${bavail * bsize} were free`;
    throw new SpoolSpaceExhausted(`${what}. Free space in ${this.#directory}`);
  }
}

/** Yields the rows of a table in order, with about the size of a block at a time. */
function* chunksOf(
  tables: ReadTables,
  table: TableName,
): Iterable<readonly { readonly key: Uint8Array; readonly value: Uint8Array }[]> {
  let limit = rowsFirst;
  let from: Uint8Array | undefined;
  for (;;) {
    const rows = tables.range(table, from === undefined ? { limit } : { from, limit });
    if (rows.length > 0) yield rows;
    if (rows.length < limit) return;
    let bytes = 0;
    for (const { key, value } of rows) bytes += key.length + value.length;
    const last = rows.at(-1)!.key;
    // The lowest key above the last one is the last one with a zero byte appended.
    from = new Uint8Array(last.length + 1);
    from.set(last);
    limit = Math.max(1, Math.min(rowsMax, Math.floor(blockBytesTarget / (bytes / rows.length))));
  }
}

/** Reads a spool by offset to send it to another member, so that a broken stream can resume. */
export class SpoolReader {
  readonly size: number;
  readonly #file: FileHandle;

  private constructor(file: FileHandle, size: number) {
    this.#file = file;
    this.size = size;
  }

  static async open(path: string): Promise<SpoolReader> {
    const file = await open(path, 'r');
    return new SpoolReader(file, (await file.stat()).size);
  }

  /** Reads at most `maxBytes` from `offset` on. Returns no bytes at the end. */
  async readAt(offset: number, maxBytes: number): Promise<Uint8Array> {
    const buffer = new Uint8Array(Math.max(0, Math.min(maxBytes, this.size - offset)));
    let length = 0;
    while (length < buffer.length) {
      const { bytesRead } = await this.#file.read(buffer, length, buffer.length - length, offset + length);
      if (bytesRead === 0) break;
      length += bytesRead;
    }
    return buffer.subarray(0, length);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

/** Writes the spool of another member as it is received. */
export class SpoolReceiver {
  readonly path: string;
  readonly #file: FileHandle;
  #receivedBytes = 0;

  private constructor(path: string, file: FileHandle) {
    this.path = path;
    this.#file = file;
  }

  static async create(path: string): Promise<SpoolReceiver> {
    return new SpoolReceiver(path, await open(path, 'wx', 0o600));
  }

  /** The offset at which the transfer continues. */
  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /** Appends the next bytes. Throws {@link StoreFailed} if the disk fails or is full. */
  async append(bytes: Uint8Array): Promise<void> {
    const offset = this.#receivedBytes;
    try {
      for (let at = 0; at < bytes.length;) {
        const { bytesWritten } = await this.#file.write(bytes, at, bytes.length - at, offset + at);
        at += bytesWritten;
      }
    } catch (error) {
      throw new StoreFailed('Receiving a snapshot', this.path, error);
    }
    assert(this.#receivedBytes === offset, 'the chunks of a snapshot are appended one after another');
    this.#receivedBytes = offset + bytes.length;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
