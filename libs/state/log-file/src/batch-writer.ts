import type { HardState } from '@env-cli/raft';
import { assert } from '@env-cli/support';

import { batchBytes, encodeBatch, type Position } from './batch.ts';
import type { FileIo } from './file-io.ts';
import { systemError } from './log-file-error.ts';
import type { LastBatch } from './log-recovery.ts';
import type { JoinedRequest } from './log-write-request.ts';
import type { Segment, SegmentFiles } from './segment-files.ts';
import { pageBytes } from './segment-header.ts';

/**
 * Batches up to this size are written on the calling thread. A write into existing pages is a copy in memory (5 µs, or 3 ms at
 * worst while another thread kept the disk busy), and a call through libuv's thread pool costs 25 µs. The sync always runs in the
 * thread pool.
 */
const inlineBytesMax = 64 * 1024;

/** A buffer that grew beyond this size for one large batch is released afterwards. */
const bufferBytesMax = 4 * 2 ** 20;

/** The position of a written batch. */
export interface WrittenBatch extends Position {
  readonly bytes: number;
}

export interface BatchWriterOptions {
  readonly io: FileIo;
  readonly files: SegmentFiles;
  readonly hardState: HardState;
  /** The last batch of the log, which is on disk. */
  readonly last: Omit<LastBatch, 'bytes'> & { readonly bytes: number };
  /** The preallocated next segment, if there is one. */
  readonly next: Segment | null;
  readonly onSync: (milliseconds: number, bytes: number) => void;
  readonly onWrite: (bytes: number) => void;
  /** Called if the next segment cannot be preallocated. */
  readonly onFailure: (error: unknown) => void;
}

/** Appends batches to the current segment, one at a time, and preallocates the next segment. */
export class BatchWriter {
  readonly #options: BatchWriterOptions;
  #segment: Segment;
  /** The offset of the next batch in `#segment`. Everything before it is on disk. */
  #offset: number;
  #sequence: number;
  #crc: number;
  #purpose: LastBatch['purpose'];
  #hardState: HardState;
  #next: Promise<Segment | null>;
  #buffer: Uint8Array<ArrayBuffer> = new Uint8Array(inlineBytesMax);

  constructor(options: BatchWriterOptions) {
    const { last, hardState, next } = options;
    this.#options = options;
    this.#segment = last.segment;
    this.#offset = last.offset + last.bytes;
    this.#sequence = last.sequence;
    this.#crc = last.crc;
    this.#purpose = last.purpose;
    this.#hardState = hardState;
    this.#next = next === null ? this.#prepare() : Promise.resolve(next);
  }

  /** The segment that contains the last batch. */
  get segment(): Segment {
    return this.#segment;
  }

  /** True if the last batch marks a graceful shutdown. */
  get closed(): boolean {
    return this.#purpose === 'closing';
  }

  /** Makes a batch durable. Rejects with a `LogFileError`, after which nothing may be written. Calls must not overlap. */
  async write(joined: JoinedRequest): Promise<WrittenBatch> {
    const bytes = batchBytes(joined.entries);
    const durableUpTo = { segment: this.#segment.id, offset: this.#offset };
    const fits = this.#offset + bytes <= this.#segment.capacityBytes;
    // A log that was reset begins with a new segment, so that all earlier ones can be deleted.
    const begins = !fits || joined.purpose === 'reset';
    // A new segment may still have to be filled with zeros.
    this.#options.onWrite(begins ? bytes + this.#segment.capacityBytes : bytes);
    if (begins) await this.#begin(bytes);
    const { io, onSync } = this.#options;
    const { file, path } = this.#segment;
    if (this.#buffer.length < bytes || this.#buffer.length > bufferBytesMax)
      this.#buffer = new Uint8Array(Math.max(bytes, inlineBytesMax));
    this.#hardState = joined.hardState ?? this.#hardState;
    const { purpose, previous, entries } = joined;
    const sequence = this.#sequence + 1;
    const batch = { sequence, durableUpTo, previousCrc: this.#crc, purpose, hardState: this.#hardState, previous, entries };
    const { crc } = encodeBatch(batch, this.#segment, this.#buffer);

    const beganMs = performance.now();
    const image = this.#buffer.subarray(0, bytes);
    try {
      if (bytes <= inlineBytesMax) io.writeNow(file, image, this.#offset);
      else await io.write(file, image, this.#offset);
    } catch (error) {
      throw systemError(`writing ${bytes} bytes at offset ${this.#offset}`, path, error);
    }
    try {
      await io.datasync(file);
    } catch (error) {
      throw systemError('fdatasync', path, error);
    }
    onSync(performance.now() - beganMs, bytes);

    const written = { segment: this.#segment.id, offset: this.#offset, bytes };
    this.#offset += bytes;
    this.#sequence = sequence;
    this.#crc = crc;
    this.#purpose = purpose;
    // Preallocate only after this segment has a batch on disk. The existence of the next segment proves that this batch was
    // durable.
    if (begins) this.#next = this.#prepare();
    return written;
  }

  /** Waits for the preallocation in progress and closes the file. */
  async close(): Promise<void> {
    const { files, io } = this.#options;
    files.stop();
    const next = await this.#next.catch(() => null);
    if (next !== null) await io.close(next.file);
  }

  async #begin(bytes: number): Promise<void> {
    const next = await this.#next;
    assert(next !== null, 'a closed log needs no further segment');
    this.#segment = next;
    this.#offset = pageBytes;
    this.#next = Promise.resolve(null);
    next.capacityBytes = Math.max(next.capacityBytes, pageBytes + bytes);
  }

  #prepare(): Promise<Segment | null> {
    const prepared = this.#options.files.prepare(this.#segment.id + 1);
    prepared.catch(this.#options.onFailure);
    return prepared;
  }
}
