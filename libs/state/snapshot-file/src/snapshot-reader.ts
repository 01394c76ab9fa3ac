import { createHash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import type { TableName } from '@env-cli/keyspace';
import { compareBytes, MalformedBytes } from '@env-cli/support';

import {
  blockHeadBytes,
  decompressRows,
  payloadLength,
  readBlock,
  type SnapshotBlock,
  type SnapshotHeader,
  type SnapshotRow,
} from './block.ts';

/** The file is not an intact snapshot. `message` is a sentence without a subject and follows the file name. */
export class SnapshotDamaged extends Error {
  override readonly name = 'SnapshotDamaged';
  /** True if the file does not begin like a snapshot: it is a different file or has an unsupported version. */
  readonly foreign: boolean;

  constructor(what: string, options: { readonly foreign?: boolean; readonly cause?: unknown } = {}) {
    super(what, { cause: options.cause });
    this.foreign = options.foreign ?? false;
  }
}

/**
 * Reads a snapshot file sequentially, with two blocks in memory, and detects any corruption. It verifies the checksum of each block,
 * the order of the keys, the row count and the checksum in the trailer, and the end of the file.
 *
 * All methods reject with {@link SnapshotDamaged}, or with a system error.
 */
export class SnapshotReader {
  readonly sizeBytes: number;
  readonly #file: FileHandle;
  readonly #digest = createHash('sha256');
  readonly #keyOrder = new KeyOrder();
  #opened: { readonly header: SnapshotHeader; readonly tables: readonly TableName[] } | null = null;
  #offset = 0;
  #rows = 0;
  #sum = 0;
  #sumBefore = 0;

  private constructor(file: FileHandle, sizeBytes: number) {
    this.#file = file;
    this.sizeBytes = sizeBytes;
  }

  /** Opens a file and reads its header. */
  static async open(path: string): Promise<SnapshotReader> {
    const file = await open(path, 'r');
    try {
      const source = new SnapshotReader(file, (await file.stat()).size);
      await source.#readHeader();
      return source;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  get header(): SnapshotHeader {
    return this.#opened!.header;
  }

  /** The number of bytes read so far. */
  get readBytes(): number {
    return this.#offset;
  }

  /** The number of rows read so far. */
  get rows(): number {
    return this.#rows;
  }

  /** Yields all rows in batches. Completes only if the file is intact. Can be called once. */
  async *blocks(): AsyncGenerator<readonly SnapshotRow[], void, void> {
    let previous: readonly SnapshotRow[] = [];
    for (;;) {
      const block = await this.#next();
      // The thread pool decompresses this block while the caller works on the previous one.
      const reading = this.#rowsOf(block);
      // The caller can stop before the result is needed.
      reading.catch(() => undefined);
      if (previous.length > 0) yield previous;
      if (block.kind === 'header' || block.kind === 'trailer') return this.#checkEnd(block);
      previous = await reading;
      this.#rows += previous.length;
      for (const { table, key } of previous)
        if (!this.#keyOrder.next(table, key)) throw new SnapshotDamaged('its rows are not in order');
    }
  }

  /** SHA-256 of the file. Call it after all rows were read. */
  digest(): Uint8Array {
    return new Uint8Array(this.#digest.digest());
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  async #readHeader(): Promise<void> {
    let block: SnapshotBlock;
    try {
      block = await this.#next();
    } catch (error) {
      if (!(error instanceof SnapshotDamaged)) throw error;
      throw new SnapshotDamaged(error.message, { foreign: true, cause: error });
    }
    if (block.kind !== 'header') throw new SnapshotDamaged('it does not begin with a header', { foreign: true });
    this.#opened = block;
  }

  async #next(): Promise<SnapshotBlock> {
    try {
      const head = await this.#read(blockHeadBytes);
      const payload = await this.#read(payloadLength(head));
      const block = readBlock(head, payload, this.#opened?.tables ?? []);
      this.#sumBefore = this.#sum;
      this.#sum = crc32(payload, crc32(head, this.#sum));
      this.#digest.update(head).update(payload);
      return block;
    } catch (error) {
      return rethrowAsDamage(error);
    }
  }

  async #rowsOf(block: SnapshotBlock): Promise<readonly SnapshotRow[]> {
    if (block.kind === 'compressed') return decompressRows(block, this.#opened!.tables).catch(rethrowAsDamage);
    return block.kind === 'rows' ? block.rows : [];
  }

  #checkEnd(block: SnapshotBlock): void {
    if (block.kind !== 'trailer') throw new SnapshotDamaged('it has a second header');
    const { rows, sum } = block.trailer;
    if (rows !== this.#rows) throw new SnapshotDamaged(`it has ${this.#rows} rows, but its trailer counts ${rows}`);
    if (sum !== this.#sumBefore) throw new SnapshotDamaged('its total checksum is wrong');
    const trailingBytes = this.sizeBytes - this.#offset;
    if (trailingBytes > 0) throw new SnapshotDamaged(`it has ${trailingBytes} more bytes after its end`);
  }

  async #read(length: number): Promise<Uint8Array> {
    // Compare with the file size first, so that a corrupted length cannot allocate memory.
    const restBytes = this.sizeBytes - this.#offset;
    if (length > restBytes) throw new MalformedBytes(`an incomplete block at its end, byte ${this.sizeBytes}`);
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length;) {
      const { bytesRead } = await this.#file.read(bytes, at, length - at, this.#offset + at);
      if (bytesRead === 0) throw new MalformedBytes(`an incomplete block at its end, byte ${this.#offset + at}`);
      at += bytesRead;
    }
    this.#offset += length;
    return bytes;
  }
}

function rethrowAsDamage(error: unknown): never {
  throw error instanceof MalformedBytes ? new SnapshotDamaged(`it holds ${error.message}`, { cause: error }) : error;
}

/** Checks that keys ascend within a table and that no table appears twice. */
class KeyOrder {
  readonly #done = new Set<TableName>();
  #table: TableName | null = null;
  #key: Uint8Array = new Uint8Array();

  next(table: TableName, key: Uint8Array): boolean {
    const ordered = table === this.#table ? compareBytes(this.#key, key) < 0 : !this.#done.has(table);
    if (table !== this.#table) this.#done.add(table);
    this.#table = table;
    this.#key = key;
    return ordered;
  }
}
