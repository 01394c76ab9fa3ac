import type { HardState } from '@env-cli/raft';

import { type Batch, decodeBatch, type FoundBatch, isBefore, type Position } from './batch.ts';
import { BatchMap } from './batch-map.ts';
import type { FileIo } from './file-io.ts';
import { LogFileError, systemError } from './log-file-error.ts';
import type { Segment } from './segment-files.ts';
import { pageBytes } from './segment-header.ts';
import { EntryTerms } from './entry-terms.ts';

/** The content of a log, read from its segments. */
export interface RecoveredLog {
  readonly hardState: HardState;
  readonly terms: EntryTerms;
  readonly map: BatchMap;
  readonly last: LastBatch;
}

/** The last batch. It is the only one without proof that it is durable. */
export interface LastBatch {
  /** The segment of the batch. A segment after it is preallocated and unused. */
  readonly segment: Segment;
  readonly offset: number;
  /** The encoded batch. */
  readonly bytes: Uint8Array;
  readonly crc: number;
  readonly sequence: number;
  readonly purpose: Batch['purpose'];
}

/**
 * Reads the batches of all segments in order, up to the first one that is missing or incomplete.
 *
 * The pages of a write reach the disk in any order, so an incomplete batch normally means that a write was interrupted. If a
 * later batch proves that the log was durable beyond this position, durable data is damaged, and the log is refused.
 *
 * Returns null if the log has no batch because its creation was interrupted.
 */
export async function recover(io: FileIo, segments: readonly Segment[]): Promise<RecoveredLog | null> {
  const replay = new Replay();
  let buffer = new Uint8Array(0);
  for (const segment of segments) {
    if (buffer.length < segment.capacityBytes) buffer = new Uint8Array(segment.capacityBytes);
    replay.segment(segment, await readWhole(io, segment, buffer));
  }
  // Frees the memory at once. The heap of an idle member has no reason for a garbage collection.
  buffer.buffer.transfer(0);
  return replay.result;
}

async function readWhole(io: FileIo, segment: Segment, buffer: Uint8Array): Promise<Uint8Array> {
  try {
    return buffer.subarray(0, await io.read(segment.file, buffer.subarray(0, segment.capacityBytes), 0));
  } catch (error) {
    throw systemError('reading the log', segment.path, error);
  }
}

class Replay {
  #recovered: RecoveredLog | null = null;
  #first = true;
  /** The end of the valid batches, and the file that contains it. */
  #end: Position = { segment: 0, offset: 0 };
  #endPath = '';

  /** Reads the next segment. `bytes` can be reused after the call. */
  segment(segment: Segment, bytes: Uint8Array): void {
    const lastId = this.#recovered?.last.segment.id;
    if (!this.#first && (lastId ?? 0) < segment.id - 1) {
      // A segment is preallocated only after the previous one has a durable batch.
      throw this.#damaged(`segment ${segment.id} exists`);
    }
    let at = pageBytes;
    for (let found = this.#next(bytes, at, segment); found !== null; found = this.#next(bytes, at, segment)) {
      this.#take(found, segment, at, bytes.slice(at, at + found.bytes));
      at += found.bytes;
    }
    if (this.#first || at > pageBytes) {
      this.#end = { segment: segment.id, offset: at };
      this.#endPath = segment.path;
    }
    this.#first = false;
    this.#refuseIfDurableBeyond(bytes, at, segment);
  }

  get result(): RecoveredLog | null {
    return this.#recovered;
  }

  /** Returns the batch at `at` if it follows the last one. The first batch of the first segment has no predecessor. */
  #next(bytes: Uint8Array, at: number, segment: Segment): FoundBatch | null {
    const found = decodeBatch(bytes, at, segment);
    const last = this.#recovered?.last;
    if (found === null || (last === undefined && !this.#first)) return null;
    const { sequence, previousCrc } = found.batch;
    return last === undefined || (sequence === last.sequence + 1 && previousCrc === last.crc) ? found : null;
  }

  #take({ batch, crc, bytes }: FoundBatch, segment: Segment, offset: number, image: Uint8Array): void {
    const { hardState, previous, entries, purpose, sequence } = batch;
    const startsNewLog = this.#recovered === null || purpose === 'reset';
    const terms = startsNewLog ? new EntryTerms(previous) : this.#recovered!.terms;
    const map = startsNewLog ? new BatchMap() : this.#recovered!.map;
    terms.replaceAfter(previous, entries);
    if (entries.length > 0) {
      map.add({ segment: segment.id, offset, bytes, firstIndex: previous.index + 1, endIndex: terms.last.index + 1 });
    }
    this.#recovered = { hardState, terms, map, last: { segment, offset, bytes: image, crc, sequence, purpose } };
  }

  /** Searches the rest of the segment for a batch that proves that the log was durable beyond the end of the valid batches. */
  #refuseIfDurableBeyond(bytes: Uint8Array, from: number, segment: Segment): void {
    for (let at = from; at < bytes.length; at += pageBytes) {
      const found = decodeBatch(bytes, at, segment);
      if (found !== null && isBefore(this.#end, found.batch.durableUpTo)) {
        throw this.#damaged(`a batch at byte ${at} of segment ${segment.id} proves that later data was durable`);
      }
    }
  }

  #damaged(proof: string): LogFileError {
    const what = `the valid part of the log ends at byte ${this.#end.offset} of this file, but ${proof}`;
    return new LogFileError('log-damaged', this.#endPath, what);
  }
}
