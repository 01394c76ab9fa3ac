import { ByteWriter } from '@env-cli/support';

import type { StoredTables } from '../stored-tables.ts';
import { compareRanges } from './block.ts';
import { BufferDamaged, checkedReader, withChecksum } from './checksum.ts';
import { pageKey, type RunPages } from './run.ts';

/** The part of a run that a thread keeps in memory: 6 to 10 bytes for each row of 200 bytes. */
export interface RunIndex {
  readonly id: number;
  /** See `key-filter.ts`. */
  readonly filter: Int32Array;
  /** The highest key of each block, without separators. */
  readonly lastKeys: Uint8Array;
  /** The end of each key in `lastKeys`. */
  readonly lastKeyEnds: Int32Array;
}

/** Encodes each array with its length in bytes. Words have the byte order of the machine, like all of LMDB's file. */
export function encodeIndex(writer: ByteWriter, { filter, lastKeys, lastKeyEnds }: RunIndex): Uint8Array {
  return withChecksum(writer.bytes(new Uint8Array(filter.buffer)).bytes(lastKeys).bytes(new Uint8Array(lastKeyEnds.buffer)));
}

export function readIndex(tables: StoredTables, { id, blockCount, pageCount }: RunPages): RunIndex {
  const parts = new ByteWriter();
  for (let page = blockCount; page < pageCount; page++) parts.raw(readPage(tables, id, page));
  const reader = checkedReader(parts.lend(), `the index of run ${id}`);
  // The copies release the memory of `parts`, and align the words.
  const filter = new Int32Array(reader.bytes().slice().buffer);
  const lastKeys = reader.bytes().slice();
  const lastKeyEnds = new Int32Array(reader.bytes().slice().buffer);
  reader.end();
  return { id, filter, lastKeys, lastKeyEnds };
}

export function readPage(tables: StoredTables, runId: number, page: number): Uint8Array {
  const bytes = tables.get('buffer', pageKey(runId, page));
  if (bytes === undefined) throw new BufferDamaged(`page ${page} of run ${runId} is missing`);
  return bytes;
}

/** The first block with a key that is not below `key`; the number of blocks if there is none. */
export function blockOf({ lastKeys, lastKeyEnds }: RunIndex, key: Uint8Array): number {
  let low = 0;
  for (let high = lastKeyEnds.length; low < high;) {
    const middle = (low + high) >>> 1;
    const start = middle === 0 ? 0 : lastKeyEnds[middle - 1]!;
    if (compareRanges(lastKeys, start, lastKeyEnds[middle]!, key, 0, key.length) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
