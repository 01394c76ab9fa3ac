import type { Entry, Index, Term } from '@env-cli/raft';
import type { LogContents, LogStore, LogWrite } from '@env-cli/replica';
import { assert } from '@env-cli/support';

import { entryHeadBytes } from './batch.ts';
import { BatchMap } from './batch-map.ts';
import { BatchWriter, type WrittenBatch } from './batch-writer.ts';
import { readEntries } from './entry-reader.ts';
import { type FileIo, nodeFiles } from './file-io.ts';
import { LogFileError } from './log-file-error.ts';
import { openLog, type OpenedLog } from './open-log.ts';
import { joinRequests, type JoinedRequest, type LogWriteRequest } from './log-write-request.ts';
import type { Segment, SegmentFiles } from './segment-files.ts';
import type { LogIdentity } from './segment-header.ts';
import { EntryTerms } from './entry-terms.ts';

export interface LogFileOptions {
  /**
   * The length of a segment file. Must be a multiple of 4,096 bytes and at least two pages.
   *
   * Files are filled with zeros before use, because a sync into an existing file costs a third less than a sync into a growing
   * one. The log has at least two of them.
   *
   * Defaults to 64 MiB, as in etcd.
   */
  readonly segmentBytes?: number;
  /**
   * Maximum size of the writes that are joined into one batch with one sync. A larger write gets a batch for itself.
   *
   * Defaults to 1 MiB.
   */
  readonly batchBytesMax?: number;
  /** Called before each batch is written. `onSync` follows when the batch is durable. Defaults to a function without effect. */
  readonly onWrite?: (bytes: number) => void;
  /**
   * Called after each sync with the duration of write and sync, and the number of bytes. Defaults to a function without effect.
   */
  readonly onSync?: (milliseconds: number, bytes: number) => void;
}

export interface LogFileOpening {
  /** The directory of the segment files, which must contain nothing else. Created if `createIfEmpty` is set. */
  readonly directory: string;
  readonly identity: LogIdentity;
  /** Called once if the disk fails or is full. The member must stop. Nothing is acknowledged afterwards. */
  readonly onFailure: (failure: LogFileError) => void;
  /** True if a missing log may be created. Must be false if the member has ever had a log, because its votes would be lost. */
  readonly createIfEmpty: boolean;
  readonly options?: LogFileOptions;
  /** Defaults to Node's file system. */
  readonly io?: FileIo;
}

const segmentBytesDefault = 64 * 2 ** 20;
const batchBytesMaxDefault = 2 ** 20;

/** Maximum size of one read from the file, unless a single batch is larger. */
const readBytesMax = 4 * 2 ** 20;

interface PendingRead {
  /** The number of write requests that must be durable first: all that were made before this read. */
  readonly after: number;
  readonly from: number;
  readonly to: number;
  readonly maxBytes: number;
  readonly done: (entries: Entry[]) => void;
}

/**
 * The log on disk. It consists of preallocated segments with batches, and each batch is made durable by one fdatasync
 * (docs/internals/invariants.md, "The log").
 *
 * Requests that arrive during a sync are written together afterwards, with one write and one sync. Batches are only appended. A
 * batch that replaces entries follows the entries that it replaces.
 */
export class LogFile implements LogStore {
  readonly contents: LogContents;
  readonly #io: FileIo;
  readonly #files: SegmentFiles;
  readonly #writer: BatchWriter;
  readonly #batchBytesMax: number;
  readonly #onFailure: (failure: LogFileError) => void;
  #failed = false;
  #closed = false;

  // The state after the last request.
  #terms: EntryTerms;
  #requests: LogWriteRequest[] = [];
  #requestsMade = 0;
  #requestsDone = 0;
  #storing: Promise<void> | null = null;

  // The state after the last durable batch.
  #map: BatchMap;
  readonly #segments: Segment[];
  #releasedTo = 0;

  readonly #reads: PendingRead[] = [];
  readonly #retired: Segment[] = [];
  #fileWork: Promise<void> | null = null;

  private constructor(opening: LogFileOpening, io: FileIo, opened: OpenedLog) {
    const { terms, map, hardState, last } = opened.recovered;
    const { previous, last: end, runs, configurations } = terms;
    this.contents = {
      hardState,
      previous,
      lastIndex: end.index,
      termRuns: [...runs],
      configurations: [...configurations],
    };
    this.#io = io;
    this.#files = opened.files;
    this.#batchBytesMax = opening.options?.batchBytesMax ?? batchBytesMaxDefault;
    this.#onFailure = opening.onFailure;
    this.#terms = terms;
    this.#map = map;
    this.#segments = opened.segments;
    this.#writer = new BatchWriter({
      io,
      files: opened.files,
      hardState,
      last: { ...last, bytes: last.bytes.length },
      next: opened.next,
      onWrite: opening.options?.onWrite ?? (() => undefined),
      onSync: opening.options?.onSync ?? (() => undefined),
      onFailure: (error) => this.#fail(error),
    });
  }

  /**
   * Opens the log in a directory, or creates an empty one.
   *
   * Ignores a write that was incomplete because of a crash, since it was never acknowledged. Rejects with {@link LogFileError} if
   * the log is missing and must not be created, belongs to another member, has an unknown format or is damaged.
   */
  static async open(opening: LogFileOpening): Promise<LogFile> {
    const io = opening.io ?? nodeFiles;
    const segmentBytes = opening.options?.segmentBytes ?? segmentBytesDefault;
    return new LogFile(opening, io, await openLog({ ...opening, io, segmentBytes }));
  }

  /** The size of the segment files with entries, including their unused space. */
  get bytes(): number {
    let bytes = 0;
    for (const { capacityBytes } of this.#segments) bytes += capacityBytes;
    return bytes;
  }

  append(write: LogWrite, durable: () => void): void {
    const { hardState, entries } = write;
    const first = entries[0];
    const previous = first === undefined ? this.#terms.last : this.#terms.at(first.index - 1);
    let bytes = 0;
    if (first !== undefined) {
      this.#terms.replaceAfter(previous, entries);
      for (const { data } of entries) bytes += entryHeadBytes + data.length;
    }
    this.#request({ purpose: 'append', hardState, previous, entries, bytes, done: durable });
  }

  reset(index: Index, term: Term, done: () => void): void {
    const previous = { index, term };
    this.#terms = new EntryTerms(previous);
    this.#request({ purpose: 'reset', hardState: null, previous, entries: [], bytes: 0, done });
  }

  read(from: Index, to: Index, maxBytes: number, done: (entries: Entry[]) => void): void {
    assert(!this.#closed, 'a closed log is not used');
    if (this.#failed) return;
    this.#reads.push({ after: this.#requestsMade, from, to, maxBytes, done });
    this.#startFileWork();
  }

  release(upTo: Index): void {
    assert(!this.#closed, 'a closed log is not used');
    this.#releasedTo = Math.max(this.#releasedTo, upTo);
    this.#retireReleased();
  }

  async close(): Promise<void> {
    assert(!this.#closed, 'a log is closed once');
    if (this.#storing !== null || !this.#writer.closed) {
      // The closing batch proves that the previous batch was durable. Later damage to that batch can then be distinguished from
      // an incomplete write.
      this.#request({
        purpose: 'closing',
        hardState: null,
        previous: this.#terms.last,
        entries: [],
        bytes: 0,
        done: () => undefined,
      });
    }
    this.#closed = true;
    await this.#storing;
    while (this.#fileWork !== null) await this.#fileWork;
    await this.#writer.close();
    // The writer's segment is not in the list if its first batch failed.
    const open = new Set([...this.#segments, ...this.#retired, this.#writer.segment]);
    for (const { file } of open) await this.#io.close(file).catch(() => undefined);
  }

  #request(request: LogWriteRequest): void {
    assert(!this.#closed, 'a closed log is not used');
    if (this.#failed) return;
    this.#requests.push(request);
    this.#requestsMade++;
    this.#storing ??= this.#store();
  }

  async #store(): Promise<void> {
    // Wait for a microtask, so that all requests of one turn are written together.
    await Promise.resolve();
    while (this.#requests.length > 0) {
      const joined = joinRequests(this.#requests, this.#batchBytesMax);
      const requests = this.#requests.splice(0, joined.count);
      let written: WrittenBatch;
      try {
        written = await this.#writer.write(joined);
      } catch (error) {
        this.#fail(error);
        break;
      }
      // If a read or the preallocation has failed in the meantime, acknowledge nothing.
      if (this.#failed) break;
      this.#batchStored(joined, written);
      for (const { done } of requests) done();
      this.#startFileWork();
    }
    this.#storing = null;
  }

  #batchStored({ purpose, previous, entries, count }: JoinedRequest, written: WrittenBatch): void {
    const { segment } = this.#writer;
    if (purpose === 'reset') {
      this.#retired.push(...this.#segments.splice(0));
      this.#map = new BatchMap();
    }
    if (this.#segments.at(-1) !== segment) this.#segments.push(segment);
    if (entries.length > 0) {
      this.#map.add({ ...written, firstIndex: previous.index + 1, endIndex: previous.index + 1 + entries.length });
    }
    this.#requestsDone += count;
    this.#retireReleased();
  }

  #retireReleased(): void {
    while (this.#segments.length > 1) {
      const oldest = this.#segments[0]!;
      const last = this.#map.lastIndexUpTo(oldest.id);
      if (last > this.#releasedTo) break;
      this.#segments.shift();
      this.#map.dropUpTo(oldest.id);
      if (last > this.#terms.previous.index) this.#terms.release(last as Index);
      this.#retired.push(oldest);
    }
    this.#startFileWork();
  }

  /** Reads entries and retires segments one at a time, so that a file is never closed during a read. */
  #startFileWork(): void {
    const isDue = this.#retired.length > 0 || (this.#reads[0]?.after ?? Infinity) <= this.#requestsDone;
    if (isDue && !this.#failed) this.#fileWork ??= this.#runFileWork();
  }

  async #runFileWork(): Promise<void> {
    await Promise.resolve();
    try {
      while (!this.#failed) {
        const segment = this.#retired[0];
        const read = this.#reads[0];
        if (segment !== undefined) {
          this.#retired.shift();
          await this.#files.retire(segment);
        } else if (read !== undefined && read.after <= this.#requestsDone) {
          this.#reads.shift();
          const entries = await this.#entriesOf(read);
          if (!this.#failed) read.done(entries);
        } else break;
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#fileWork = null;
  }

  async #entriesOf(range: PendingRead): Promise<Entry[]> {
    const places = this.#map.from(range.from, Math.min(range.maxBytes, readBytesMax));
    const first = places[0];
    if (first === undefined || range.from >= range.to) return [];
    const segment = this.#segments.find(({ id }) => id === first.segment);
    assert(segment !== undefined, 'the segment of an available entry is open');
    return readEntries(this.#io, segment, places, range);
  }

  /** Reports a disk error; the member stops. Any other error is a bug and is thrown again. */
  #fail(error: unknown): void {
    if (!(error instanceof LogFileError)) throw error;
    if (this.#failed) return;
    this.#failed = true;
    this.#requests = [];
    this.#onFailure(error);
  }
}
