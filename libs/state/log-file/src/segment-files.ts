import { randomBytes } from 'node:crypto';
import { join } from 'node:path';

import type { FileIo, FileNumber } from './file-io.ts';
import { LogFileError, systemError } from './log-file-error.ts';
import {
  decodeSegmentHeader,
  encodeSegmentHeader,
  type LogIdentity,
  pageBytes,
  saltBytes,
  segmentFileName,
  type SegmentHeader,
  segmentIdOf,
} from './segment-header.ts';

/** An open segment file. */
export interface Segment extends SegmentHeader {
  readonly path: string;
  readonly file: FileNumber;
  /** The length of the file. It exceeds the configured length if the segment holds one larger batch. */
  capacityBytes: number;
}

export interface SegmentFilesOptions {
  readonly io: FileIo;
  readonly directory: string;
  readonly identity: LogIdentity;
  readonly segmentBytes: number;
}

// A new file has one of these names until its header is on disk. The rename makes it a segment.
const freshName = 'fresh';
const spareName = 'spare';

/** A new segment is filled and synced in steps of this size, so that the sync of a batch never waits for 64 MiB of zeros. */
const fillBytes = 2 ** 20;

/**
 * The size of one write of zeros. Linux caches a write in one piece of memory, and each later write and sync of a page visits all
 * pages of its piece. With pieces of 1 MiB, a small batch needs a third more processor time.
 */
const zerosBytes = 64 * 1024;

/** Manages the segment files: preallocates segments and keeps one unused file for the next one. */
export class SegmentFiles {
  readonly #options: SegmentFilesOptions;
  /** `taken`: a new segment is being made from the spare file, which still has its old name. */
  #spare: 'none' | 'there' | 'taken' = 'none';
  #stopped = false;

  constructor(options: SegmentFilesOptions) {
    this.#options = options;
  }

  /** Opens the existing segments in order. Refuses gaps, damage, and files of other members. */
  async openAll(): Promise<Segment[]> {
    const { io, directory } = this.#options;
    const names = (await io.list(directory)) ?? [];
    const ids = names.map(segmentIdOf).filter((id) => id !== null);
    ids.sort((a, b) => a - b);
    const segments: Segment[] = [];
    try {
      for (const id of ids) {
        const before = segments.at(-1);
        if (before !== undefined && before.id !== id - 1) {
          const what = `the segments between ${segmentFileName(before.id)} and ${segmentFileName(id)} are missing`;
          throw new LogFileError('log-damaged', directory, what);
        }
        segments.push(await this.#open(id));
      }
      if (names.includes(freshName)) await io.remove(join(directory, freshName));
      if (names.includes(spareName) && (await this.#isUsableSpare())) this.#spare = 'there';
    } catch (error) {
      for (const { file } of segments) await io.close(file);
      throw error;
    }
    return segments;
  }

  async #open(id: number): Promise<Segment> {
    const { io, directory, identity } = this.#options;
    const path = join(directory, segmentFileName(id));
    const file = await io.open(path, 'existing');
    try {
      const head = new Uint8Array(pageBytes);
      const length = await io.read(file, head, 0);
      const header = decodeSegmentHeader(head.subarray(0, length), path, identity);
      if (header.id !== id) throw new LogFileError('log-damaged', path, `the file contains segment ${header.id}`);
      return { ...header, path, file, capacityBytes: await io.sizeOf(file) };
    } catch (error) {
      await io.close(file);
      throw error;
    }
  }

  /**
   * Preallocates a segment: writes all pages and the header, then makes the file name durable. Reuses the spare file if there is
   * one; a new salt invalidates its old batches. Returns null if {@link stop} was called in the meantime.
   */
  async prepare(id: number): Promise<Segment | null> {
    const { io, directory, identity, segmentBytes } = this.#options;
    const path = join(directory, segmentFileName(id));
    const spare = this.#spare === 'there';
    if (spare) this.#spare = 'taken';
    const temporary = join(directory, spare ? spareName : freshName);
    let file: FileNumber | null = null;
    try {
      file = await io.open(temporary, spare ? 'existing' : 'create');
      if (!spare) await this.#fill(file);
      if (!this.#stopped) {
        const header: SegmentHeader = { id, salt: randomBytes(saltBytes) };
        await io.write(file, encodeSegmentHeader(header, identity), 0);
        await io.datasync(file);
        await io.rename(temporary, path);
        if (spare) this.#spare = 'none';
        await io.syncDirectory(directory);
        return { ...header, path, file, capacityBytes: segmentBytes };
      }
    } catch (error) {
      if (file !== null) await io.close(file).catch(() => undefined);
      throw systemError(`allocating ${segmentBytes} bytes for the log`, path, error);
    }
    await io.close(file);
    return null;
  }

  async #fill(file: FileNumber): Promise<void> {
    const { io, segmentBytes } = this.#options;
    const zeros = new Uint8Array(zerosBytes);
    for (let at = 0; at < segmentBytes && !this.#stopped;) {
      await io.write(file, zeros.subarray(0, Math.min(zerosBytes, segmentBytes - at)), at);
      at += zerosBytes;
      if (at % fillBytes === 0 || at >= segmentBytes) await io.datasync(file);
    }
  }

  /**
   * Closes a segment that is no longer needed, and deletes or reuses its file. Durable when it resolves. Call it for the oldest
   * segment first and one at a time, so that a crash cannot leave a gap.
   */
  async retire(segment: Segment): Promise<void> {
    const { io, directory, segmentBytes } = this.#options;
    try {
      await io.close(segment.file);
      const reuse = this.#spare === 'none' && segment.capacityBytes === segmentBytes;
      if (reuse) await io.rename(segment.path, join(directory, spareName));
      else await io.remove(segment.path);
      // Make the new name durable before the file is reused. Otherwise a crash could leave other content under the old name.
      await io.syncDirectory(directory);
      if (reuse) this.#spare = 'there';
    } catch (error) {
      throw systemError('removing a segment', segment.path, error);
    }
  }

  /** Makes a running {@link prepare} end soon. */
  stop(): void {
    this.#stopped = true;
  }

  async #isUsableSpare(): Promise<boolean> {
    const { io, directory, segmentBytes } = this.#options;
    const path = join(directory, spareName);
    const file = await io.open(path, 'existing');
    const size = await io.sizeOf(file);
    await io.close(file);
    if (size !== segmentBytes) await io.remove(path);
    return size === segmentBytes;
  }
}
