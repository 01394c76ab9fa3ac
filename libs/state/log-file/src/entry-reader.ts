import type { Entry } from '@env-cli/raft';

import { decodeBatch } from './batch.ts';
import type { BatchPlace } from './batch-map.ts';
import type { FileIo } from './file-io.ts';
import { LogFileError, systemError } from './log-file-error.ts';
import type { Segment } from './segment-files.ts';

/** The requested entries: from `from` (inclusive) to `to` (exclusive), at most `maxBytes` of data but at least one entry. */
export interface EntryRange {
  readonly from: number;
  readonly to: number;
  readonly maxBytes: number;
}

/**
 * Reads entries from consecutive batches of one segment with one read. Verifies the checksums, so that data that was corrupted
 * after the start is never sent to other members. The data of the entries are views of one buffer.
 */
export async function readEntries(
  io: FileIo,
  segment: Segment,
  places: readonly BatchPlace[],
  range: EntryRange,
): Promise<Entry[]> {
  const begin = places[0]!.offset;
  const bytes = new Uint8Array(places.at(-1)!.offset + places.at(-1)!.bytes - begin);
  try {
    await io.read(segment.file, bytes, begin);
  } catch (error) {
    throw systemError('reading the log', segment.path, error);
  }
  const entries: Entry[] = [];
  let dataBytes = 0;
  for (const place of places) {
    const found = decodeBatch(bytes, place.offset - begin, segment);
    if (found === null) {
      throw new LogFileError(
        'log-damaged',
        segment.path,
        `the data at byte ${place.offset} of this file has changed since it was written`,
      );
    }
    for (const entry of found.batch.entries) {
      if (entry.index < range.from) continue;
      if (entry.index >= Math.min(range.to, place.endIndex)) break;
      dataBytes += entry.data.length;
      if (dataBytes > range.maxBytes && entries.length > 0) return entries;
      entries.push(entry);
    }
  }
  return entries;
}
