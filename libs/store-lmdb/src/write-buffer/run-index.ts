import { ByteReader, ByteWriter, compareBytes, MalformedBytes } from '@env-cli/support';

import type { StoredTables } from '../stored-tables.ts';
import { pageKey, type RunPages } from './run.ts';

/** The part of a run that a thread keeps in memory: 6 to 14 bytes for each row of 200 bytes. */
export interface RunIndex {
  readonly id: number;
  /** See `key-filter.ts`. */
  readonly filter: Int32Array;
  /** The highest key of each block. */
  readonly lastKeys: readonly Uint8Array[];
}

/** Encodes the filter with its length, in the byte order of the machine like all of LMDB's file, then each key with its length. */
export function encodeIndex(writer: ByteWriter, { filter, lastKeys }: RunIndex): Uint8Array {
  writer.bytes(new Uint8Array(filter.buffer));
  for (const key of lastKeys) writer.bytes(key);
  return writer.lend();
}

export function readIndex(tables: StoredTables, { id, blockCount, pageCount }: RunPages): RunIndex {
  const parts = new ByteWriter();
  for (let page = blockCount; page < pageCount; page++) parts.raw(readPage(tables, id, page));
  const reader = new ByteReader(parts.lend());
  // The copies release the memory of `parts`, and align the words.
  const filter = new Int32Array(reader.bytes().slice().buffer);
  const keys = new ByteReader(reader.raw(reader.remaining).slice());
  const lastKeys = Array.from({ length: blockCount }, () => keys.bytes());
  keys.end();
  return { id, filter, lastKeys };
}

/** Throws `MalformedBytes` if the page is missing, because a read without it would return an outdated row. */
export function readPage(tables: StoredTables, runId: number, page: number): Uint8Array {
  const bytes = tables.get('buffer', pageKey(runId, page));
  if (bytes === undefined) throw new MalformedBytes(`a write buffer without page ${page} of run ${runId}`);
  return bytes;
}

/** The first block with a key that is not below `key`; the number of blocks if there is none. */
export function blockOf({ lastKeys }: RunIndex, key: Uint8Array): number {
  let low = 0;
  for (let high = lastKeys.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (compareBytes(lastKeys[middle]!, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
