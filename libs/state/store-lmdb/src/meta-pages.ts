import { assert } from '@env-cli/support';

/**
 * LMDB's two meta pages. They are the first two pages of its file, and each refers to a root page and names the transaction that
 * wrote it.
 *
 * Transaction n writes page n mod 2, and the newer page is valid. The layout is that of the LMDB version in lmdb 3.5.12
 * (`MDB_meta` in dependencies/lmdb/libraries/liblmdb/mdb.c, data version 2, 64 bit, little-endian): a page header of 24 bytes
 * {page number u64, transaction u64, flags}, then {magic u32, version u32, address u64, map size u64, free-page tree of 48 bytes
 * that begins with the page size u32, main tree of 48 bytes, last page u64, transaction u64, boot id u64}.
 */
export interface MetaPages {
  /** Both pages as read from the file. */
  readonly bytes: Uint8Array;
  readonly pageBytes: number;
  /** The newest transaction. */
  readonly transaction: number;
  /** The number of pages in the file as of the newest transaction. */
  readonly pageCount: number;
}

/** The part of a meta page that contains the page size. */
export const metaHeaderBytes = 176;

const headerBytes = 24;
const magic = 0xbe_ef_c0_de;
const dataVersion = 2;
const flagsAt = 18;
const metaFlag = 0x08;

const magicAt = headerBytes;
const versionAt = headerBytes + 4;
const pageSizeAt = headerBytes + 24;
const lastPageAt = headerBytes + 120;
const transactionAt = headerBytes + 128;

/** Reads the page size from the start of a file; null if it is not an LMDB meta page. */
export function pageBytesOf(start: Uint8Array): number | null {
  if (start.length < metaHeaderBytes) return null;
  const view = new DataView(start.buffer, start.byteOffset, start.byteLength);
  if (view.getUint32(magicAt, true) !== magic || (view.getUint32(versionAt, true) & 0xff_ff) !== dataVersion) return null;
  if ((view.getUint16(flagsAt, true) & metaFlag) === 0) return null;
  const pageBytes = view.getUint32(pageSizeAt, true);
  return pageBytes >= 512 && pageBytes <= 0x1_00_00 && (pageBytes & (pageBytes - 1)) === 0 ? pageBytes : null;
}

/** Parses both meta pages; null if the bytes are not the two meta pages of one LMDB file. */
export function parseMetaPages(bytes: Uint8Array): MetaPages | null {
  const pageBytes = pageBytesOf(bytes);
  if (pageBytes === null || bytes.length !== 2 * pageBytes) return null;
  if (pageBytesOf(bytes.subarray(pageBytes)) !== pageBytes) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const first = Number(view.getBigUint64(transactionAt, true));
  const second = Number(view.getBigUint64(pageBytes + transactionAt, true));
  const newest = first >= second ? 0 : pageBytes;
  const pageCount = Number(view.getBigUint64(newest + lastPageAt, true)) + 1;
  const transaction = Math.max(first, second);
  assert(
    Number.isSafeInteger(transaction) && Number.isSafeInteger(pageCount),
    'the numbers of LMDB transactions and pages are below 2^53',
  );
  return { bytes, pageBytes, transaction, pageCount };
}
