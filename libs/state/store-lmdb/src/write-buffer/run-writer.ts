import { assert, ByteWriter } from '@env-cli/support';

import type { WritableTables } from '../stored-tables.ts';
import { keyEndOf, rowHeadBytes, writeRow } from './block.ts';
import { buildFilter, hashKey } from './key-filter.ts';
import { pageBytesMax, pageKey, type RunPages } from './run.ts';
import type { RunCursor } from './run-cursor.ts';
import { encodeIndex, type RunIndex } from './run-index.ts';

/** Writes a run from rows in ascending key order. A row must fit into a page. */
export class RunWriter {
  readonly #tables: WritableTables;
  readonly #id: number;
  readonly #block = new ByteWriter(pageBytesMax);
  /** The start of the last row in the block. */
  #lastStart = 0;
  readonly #lastKeys = new ByteWriter();
  readonly #lastKeyEnds: number[] = [];
  readonly #hashes: number[] = [];
  #bytes = 0;
  #pageCount = 0;

  constructor(tables: WritableTables, id: number) {
    this.#tables = tables;
    this.#id = id;
  }

  /** The size of the blocks that were written. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Adds a row, or a marker if `value` is null. */
  add(key: Uint8Array, value: Uint8Array | null): void {
    this.#beginRow(rowHeadBytes + key.length + (value?.length ?? 0), hashKey(key, 0, key.length));
    writeRow(this.#block, key, value);
  }

  /** Adds the current row of another run. */
  copy({ block, start, keyEnd, end }: RunCursor): void {
    this.#beginRow(end - start, hashKey(block, start + rowHeadBytes, keyEnd));
    this.#block.range(block, start, end);
  }

  /** Writes the last block and the index. The run must have a row. */
  finish(): { readonly pages: RunPages; readonly index: RunIndex } {
    this.#endBlock();
    const index = {
      id: this.#id,
      filter: buildFilter(this.#hashes),
      lastKeys: this.#lastKeys.take(),
      lastKeyEnds: Int32Array.from(this.#lastKeyEnds),
    };
    const encoded = encodeIndex(this.#block, index);
    for (let at = 0; at < encoded.length; at += pageBytesMax) this.#writePage(encoded.subarray(at, at + pageBytesMax));
    return {
      pages: { id: this.#id, bytes: this.#bytes, blockCount: index.lastKeyEnds.length, pageCount: this.#pageCount },
      index,
    };
  }

  #beginRow(bytes: number, hash: number): void {
    if (this.#block.length + bytes > pageBytesMax) this.#endBlock();
    this.#lastStart = this.#block.length;
    this.#hashes.push(hash);
  }

  #endBlock(): void {
    const block = this.#block.lend();
    assert(block.length > 0, 'a block has a row');
    this.#lastKeys.range(block, this.#lastStart + rowHeadBytes, keyEndOf(block, this.#lastStart));
    this.#lastKeyEnds.push(this.#lastKeys.length);
    this.#bytes += block.length;
    this.#writePage(block);
  }

  #writePage(bytes: Uint8Array): void {
    this.#tables.put('buffer', pageKey(this.#id, this.#pageCount++), bytes);
  }
}
