import { crc32 } from 'node:zlib';
import type { Entry, EntryKind, HardState, Index, MemberId, Term } from '@env-cli/raft';
import { assert, unreachable } from '@env-cli/support';

import { pageBytes, saltBytes, type SegmentHeader } from './segment-header.ts';

/** A position in the log: a byte in a segment. */
export interface Position {
  readonly segment: number;
  readonly offset: number;
}

export function isBefore(a: Position, b: Position): boolean {
  return a.segment < b.segment || (a.segment === b.segment && a.offset < b.offset);
}

export interface EntryId {
  readonly index: Index;
  readonly term: Term;
}

/**
 * The unit of one fdatasync: a change of the log that is either complete or absent after a crash.
 *
 * Every batch contains term and vote, so that every segment begins with them.
 */
export interface Batch {
  /** Increases by 1 with each batch, across all segments. */
  readonly sequence: number;
  /**
   * The position up to which the log was durable when this batch was written. Damage before it is disk corruption; damage after
   * it can be an incomplete write.
   */
  readonly durableUpTo: Position;
  /** The checksum of the previous batch, which can be in the previous segment. */
  readonly previousCrc: number;
  /** `reset`: deletes all entries; the log continues after `previous`. `closing`: marks a graceful shutdown. */
  readonly purpose: 'append' | 'reset' | 'closing';
  readonly hardState: HardState;
  /** The entry before `entries`. All entries after it are replaced. The last entry of the log if `entries` is empty. */
  readonly previous: EntryId;
  readonly entries: readonly Entry[];
}

// The layout, with big-endian numbers. The checksum covers everything from `segmentAt` to the end of the padding.
const magic = 0x45564c42; // EVLB
const crcAt = 4;
const segmentAt = 8;
const saltAt = 16;
const sequenceAt = 24;
const durableSegmentAt = 32;
const durableOffsetAt = 40;
const previousCrcAt = 48;
const payloadBytesAt = 52;
const purposeAt = 56;
const votedForAt = 60;
const termAt = 64;
const previousIndexAt = 72;
const previousTermAt = 80;
const countAt = 88;
/** The offset of the entries. Each has a term (8 bytes), a kind (1), a length (4) and its data. */
export const entriesAt = 96;
export const entryHeadBytes = 13;

const purposes = ['append', 'reset', 'closing'] as const;

/** The size of a batch with these entries, padded to whole pages. */
export function batchBytes(entries: readonly Entry[]): number {
  let bytes = entriesAt;
  for (const entry of entries) bytes += entryHeadBytes + entry.data.length;
  return wholePages(bytes);
}

function wholePages(bytes: number): number {
  return Math.ceil(bytes / pageBytes) * pageBytes;
}

/** Encodes a batch at the start of `into`, which must be large enough. Returns its length in whole pages, and its checksum. */
export function encodeBatch(
  batch: Batch,
  segment: SegmentHeader,
  into: Uint8Array,
): { readonly bytes: number; readonly crc: number } {
  const view = new DataView(into.buffer, into.byteOffset, into.byteLength);
  view.setUint32(0, magic);
  setInteger(view, segmentAt, segment.id);
  into.set(segment.salt, saltAt);
  setInteger(view, sequenceAt, batch.sequence);
  setInteger(view, durableSegmentAt, batch.durableUpTo.segment);
  setInteger(view, durableOffsetAt, batch.durableUpTo.offset);
  view.setUint32(previousCrcAt, batch.previousCrc);
  view.setUint32(purposeAt, purposes.indexOf(batch.purpose));
  view.setUint32(votedForAt, batch.hardState.votedFor ?? 0);
  setInteger(view, termAt, batch.hardState.term);
  setInteger(view, previousIndexAt, batch.previous.index);
  setInteger(view, previousTermAt, batch.previous.term);
  view.setUint32(countAt, batch.entries.length);
  view.setUint32(countAt + 4, 0);
  let at = entriesAt;
  for (const { term, kind, data } of batch.entries) {
    setInteger(view, at, term);
    view.setUint8(at + 8, byteOfKind(kind));
    view.setUint32(at + 9, data.length);
    into.set(data, at + entryHeadBytes);
    at += entryHeadBytes + data.length;
  }
  view.setUint32(payloadBytesAt, at - entriesAt);
  const end = wholePages(at);
  into.fill(0, at, end);
  const crc = crc32(into.subarray(segmentAt, end));
  view.setUint32(crcAt, crc);
  return { bytes: end, crc };
}

/** A complete batch that was found in a segment. */
export interface FoundBatch {
  readonly batch: Batch;
  /** Its length in the file, in whole pages. */
  readonly bytes: number;
  readonly crc: number;
}

/**
 * Decodes the batch at `at`. Returns null if no batch of this segment begins there or if it is incomplete.
 *
 * Throws if a batch has a correct checksum but an invalid layout, because this is a bug and not damage. The data of the entries
 * are views of `bytes`.
 */
export function decodeBatch(bytes: Uint8Array, at: number, segment: SegmentHeader): FoundBatch | null {
  const length = claimedBytes(bytes, at, segment);
  if (length === null || at + length > bytes.length) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, length);
  const crc = crc32(bytes.subarray(at + segmentAt, at + length));
  if (view.getUint32(crcAt) !== crc) return null;
  const purpose = purposes[view.getUint32(purposeAt)];
  assert(purpose !== undefined, 'the purpose of a batch is known to this format');
  const votedFor = view.getUint32(votedForAt);
  const previous = { index: getInteger(view, previousIndexAt) as Index, term: getInteger(view, previousTermAt) as Term };
  const data = bytes.subarray(at, at + length);
  const batch: Batch = {
    sequence: getInteger(view, sequenceAt),
    durableUpTo: { segment: getInteger(view, durableSegmentAt), offset: getInteger(view, durableOffsetAt) },
    previousCrc: view.getUint32(previousCrcAt),
    purpose,
    hardState: { term: getInteger(view, termAt) as Term, votedFor: votedFor === 0 ? null : (votedFor as MemberId) },
    previous,
    entries: decodeEntries(data, view, previous.index + 1),
  };
  return { batch, bytes: length, crc };
}

/** The length of the batch at `at` according to its header; null if no batch of this segment begins there. */
export function claimedBytes(bytes: Uint8Array, at: number, segment: SegmentHeader): number | null {
  if (at + entriesAt > bytes.length) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, entriesAt);
  if (view.getUint32(0) !== magic || getInteger(view, segmentAt) !== segment.id) return null;
  for (let i = 0; i < saltBytes; i++) if (bytes[at + saltAt + i] !== segment.salt[i]) return null;
  return wholePages(entriesAt + view.getUint32(payloadBytesAt));
}

function decodeEntries(bytes: Uint8Array, view: DataView, firstIndex: number): Entry[] {
  const entries: Entry[] = [];
  const count = view.getUint32(countAt);
  const end = entriesAt + view.getUint32(payloadBytesAt);
  let at = entriesAt;
  for (let i = 0; i < count; i++) {
    const dataAt = at + entryHeadBytes;
    assert(dataAt <= end, 'all entries of a batch are within its payload');
    const term = getInteger(view, at) as Term;
    const kind = kindOfByte(view.getUint8(at + 8));
    at = dataAt + view.getUint32(at + 9);
    assert(at <= end, 'all entries of a batch are within its payload');
    entries.push({ index: (firstIndex + i) as Index, term, kind, data: bytes.subarray(dataAt, at) });
  }
  assert(at === end, 'a batch contains nothing except its entries');
  return entries;
}

function byteOfKind(kind: EntryKind): number {
  switch (kind) {
    case 'noop':
      return 0;
    case 'command':
      return 1;
    case 'configuration':
      return 2;
    default:
      return unreachable(kind);
  }
}

function kindOfByte(byte: number): EntryKind {
  const kind = (['noop', 'command', 'configuration'] as const)[byte];
  assert(kind !== undefined, 'the kind of an entry is known to this format');
  return kind;
}

// Read two halves instead of a bigint, which would allocate memory for each number.
function setInteger(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / 0x1_0000_0000));
  view.setUint32(at + 4, value >>> 0);
}

function getInteger(view: DataView, at: number): number {
  return view.getUint32(at) * 0x1_0000_0000 + view.getUint32(at + 4);
}
