import { crc32 } from 'node:zlib';
import { idBytes, type TableName, tableNames } from '@env-cli/keyspace';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

import { compress, decompress } from './compression.ts';
import { readPositionBytes, type StorePosition, writePosition } from './position.ts';
import { keyBytesMax, valueBytesMax } from './row-limits.ts';

/**
 * A snapshot file consists of blocks: a header, the rows ordered by table and key, and a trailer. A backup is a snapshot whose
 * header contains the details of the backup. Each kind is refused where the other is expected.
 *
 * Each block is {length of the payload u32, CRC-32 of the payload u32, payload}. The first byte of the payload is its kind.
 *
 * Format 2 adds a kind for compressed rows: {kind, head of the block of rows, its payload in Brotli}.
 */
export const blockHeadBytes = 8;

/** Rows are added to a block up to this size. A larger row gets a block for itself. */
export const blockBytesTarget = 2 ** 20;

/** The maximum payload: one row with the largest key and value, and their lengths. */
export const blockBytesMax = keyBytesMax + valueBytesMax + 64;

/** The cluster and position of the state. */
export interface SnapshotHeader {
  readonly clusterId: Uint8Array;
  readonly position: StorePosition;
  /** Null in a snapshot that one member sends to another. */
  readonly backup: BackupMark | null;
  /** Whether the file has format 2, which versions before 0.4.0 cannot read. Defaults to false. */
  readonly isCompressed?: boolean;
}

/** The details of a backup. */
export interface BackupMark {
  /** Milliseconds since 1970, on the clock of the member that made the backup. */
  readonly takenAtMs: number;
  /** The member that made the backup. */
  readonly memberId: number;
  /** The software version of that member. */
  readonly version: string;
}

export interface SnapshotTrailer {
  /** The number of rows in all tables. */
  readonly rows: number;
  /** CRC-32 of all bytes before the trailer block. */
  readonly sum: number;
}

export interface SnapshotRow {
  readonly table: TableName;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface CompressedRows {
  readonly kind: 'compressed';
  /** The length and the checksum of the uncompressed payload. */
  readonly head: Uint8Array;
  readonly bytes: Uint8Array;
}

export type SnapshotBlock =
  | { readonly kind: 'header'; readonly header: SnapshotHeader; readonly tables: readonly TableName[] }
  | { readonly kind: 'rows'; readonly rows: readonly SnapshotRow[] }
  | CompressedRows
  | { readonly kind: 'trailer'; readonly trailer: SnapshotTrailer };

const magics = { snapshot: 'envcliSN', backup: 'envcliBK' } as const;
const formats = { plain: 1, compressed: 2 } as const;
const kinds = { header: 1, rows: 2, trailer: 3, compressed: 4 } as const;

/** `tables` are the first names of `tableNames`. See `tablesToCopy`. */
export function headerPayload(
  { clusterId, position, backup, isCompressed = false }: SnapshotHeader,
  tables: readonly TableName[],
): Uint8Array<ArrayBuffer> {
  const magic = backup === null ? magics.snapshot : magics.backup;
  const format = isCompressed ? formats.compressed : formats.plain;
  const writer = new ByteWriter().u8(kinds.header).text(magic).u16(format).raw(clusterId);
  writePosition(writer, position);
  if (backup !== null) writer.u64(backup.takenAtMs).u32(backup.memberId).text(backup.version);
  writer.varint(tables.length);
  for (const name of tables) writer.text(name);
  return writer.take();
}

export function trailerPayload({ rows, sum }: SnapshotTrailer): Uint8Array<ArrayBuffer> {
  return new ByteWriter().u8(kinds.trailer).u64(rows).u32(sum).take();
}

/** Builds the payload of a block of rows. */
export class RowsPayload {
  // Two buffers take turns, because a new one for each block causes frequent full garbage collections.
  #writer = new ByteWriter(blockBytesTarget + 65_536);
  #spare = new ByteWriter(blockBytesTarget + 65_536);

  constructor() {
    this.#writer.u8(kinds.rows);
  }

  get length(): number {
    return this.#writer.length;
  }

  add(table: TableName, key: Uint8Array, value: Uint8Array): void {
    this.#writer.u8(tableNames.indexOf(table)).bytes(key).bytes(value);
  }

  /** Returns the payload and begins a new one. Rows that are added after the next call overwrite the result. */
  take(): Uint8Array<ArrayBuffer> {
    const taken = this.#writer.lend();
    [this.#writer, this.#spare] = [this.#spare, this.#writer];
    this.#writer.u8(kinds.rows);
    return taken;
  }
}

/** Compresses a payload of rows in the thread pool. Returns the payload itself if it does not become smaller. */
export async function compressRows(payload: Uint8Array): Promise<Uint8Array> {
  const bytes = await compress(payload);
  const length = 1 + blockHeadBytes + bytes.length;
  if (length >= payload.length) return payload;
  return new ByteWriter(length).u8(kinds.compressed).u32(payload.length).u32(crc32(payload)).raw(bytes).cut();
}

/** Decompresses rows in the thread pool, and checks them like {@link readBlock}. Rejects with `MalformedBytes`. */
export async function decompressRows(
  { head, bytes }: CompressedRows,
  tables: readonly TableName[],
): Promise<readonly SnapshotRow[]> {
  const block = readBlock(head, await decompress(bytes, payloadLength(head)), tables);
  if (block.kind !== 'rows') throw new MalformedBytes('a compressed block without rows');
  return block.rows;
}

/** Adds length and checksum to a payload. */
export function frame(payload: Uint8Array): Uint8Array<ArrayBuffer> {
  const framed = new Uint8Array(blockHeadBytes + payload.length);
  const view = new DataView(framed.buffer);
  view.setUint32(0, payload.length);
  view.setUint32(4, crc32(payload));
  framed.set(payload, blockHeadBytes);
  return framed;
}

/** Reads the length of the payload from the head of a block. Throws `MalformedBytes` on an impossible length. */
export function payloadLength(head: Uint8Array): number {
  const length = new ByteReader(head).u32();
  if (length === 0 || length > blockBytesMax) throw new MalformedBytes(`a block of ${length} bytes`);
  return length;
}

/** Decodes a payload after a check of its checksum. `tables` is the list in the file's header. Throws `MalformedBytes`. */
export function readBlock(head: Uint8Array, payload: Uint8Array, tables: readonly TableName[]): SnapshotBlock {
  if (new ByteReader(head.subarray(4)).u32() !== crc32(payload)) throw new MalformedBytes('a block with a wrong checksum');
  const reader = new ByteReader(payload);
  const kind = reader.u8();
  if (kind === kinds.rows) return { kind: 'rows', rows: readRows(reader, tables) };
  if (kind === kinds.compressed)
    return { kind: 'compressed', head: reader.raw(blockHeadBytes), bytes: reader.raw(reader.remaining) };
  if (kind === kinds.header) return { kind: 'header', ...readHeader(reader) };
  if (kind !== kinds.trailer) throw new MalformedBytes(`a block of the unknown kind ${kind}`);
  const trailer = { rows: reader.u64(), sum: reader.u32() };
  reader.end();
  return { kind: 'trailer', trailer };
}

function readHeader(reader: ByteReader): { readonly header: SnapshotHeader; readonly tables: readonly TableName[] } {
  const magic = reader.text();
  if (magic !== magics.snapshot && magic !== magics.backup) throw new MalformedBytes('data that is not a snapshot');
  const found = reader.u16();
  if (found !== formats.plain && found !== formats.compressed)
    throw new MalformedBytes(`a snapshot of format ${found}, but this version supports formats 1 and 2`);
  const clusterId = reader.raw(idBytes).slice();
  const position = readPositionBytes(reader);
  const backup = magic === magics.backup ? { takenAtMs: reader.u64(), memberId: reader.u32(), version: reader.text() } : null;
  if (backup !== null && Number.isNaN(new Date(backup.takenAtMs).getTime())) throw new MalformedBytes('an impossible time');
  // Rows refer to a table by its position in this list, because an older version may have fewer tables.
  const tables: TableName[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const name = reader.text();
    const table = tableNames.find((known) => known === name);
    if (table === undefined) throw new MalformedBytes(`the unknown table ${name}`);
    tables.push(table);
  }
  reader.end();
  return { header: { clusterId, position, backup, isCompressed: found === formats.compressed }, tables };
}

function readRows(reader: ByteReader, tables: readonly TableName[]): SnapshotRow[] {
  const rows: SnapshotRow[] = [];
  while (reader.remaining > 0) {
    const table = tables[reader.u8()];
    if (table === undefined) throw new MalformedBytes('a row of an unknown table');
    const key = reader.bytes();
    if (key.length === 0 || key.length > keyBytesMax) throw new MalformedBytes(`a key of ${key.length} bytes`);
    rows.push({ table, key, value: reader.bytes() });
  }
  return rows;
}
