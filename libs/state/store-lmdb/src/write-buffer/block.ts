// A block contains rows in key order. A row is the length of its key u16, the length of its value u16, the key and the value.
// A marker is a row without a value. It states that the table has a newer version of the key than all earlier runs.

import type { ByteWriter } from '@env-cli/support';

import { BufferDamaged } from './checksum.ts';

/** The size of both lengths. */
export const rowHeadBytes = 4;
/** The length of the value of a marker. */
const markerLength = 0xffff;

/** Writes a row, or a marker if `value` is null. */
export function writeRow(writer: ByteWriter, key: Uint8Array, value: Uint8Array | null): void {
  writer
    .u16(key.length)
    .u16(value?.length ?? markerLength)
    .raw(key);
  if (value !== null) writer.raw(value);
}

/** The end of the key of the row that begins at `start`. */
export function keyEndOf(block: Uint8Array, start: number): number {
  return start + rowHeadBytes + u16At(block, start);
}

export function isMarker(block: Uint8Array, start: number): boolean {
  return u16At(block, start + 2) === markerLength;
}

/** The start of each row, and then the end of the block. */
export function rowStartsOf(block: Uint8Array): number[] {
  const starts = [0];
  let at = 0;
  while (at + rowHeadBytes < block.length) {
    at = keyEndOf(block, at) + (isMarker(block, at) ? 0 : u16At(block, at + 2));
    starts.push(at);
  }
  if (at !== block.length || at === 0) throw new BufferDamaged('a block ends within a row');
  return starts;
}

/** Compares two keys in place, because a view of each would cost more than the comparison. */
export function compareRanges(
  one: Uint8Array,
  start: number,
  end: number,
  other: Uint8Array,
  otherStart: number,
  otherEnd: number,
): number {
  let at = start;
  let otherAt = otherStart;
  for (; at < end && otherAt < otherEnd; at++, otherAt++) {
    const difference = one[at]! - other[otherAt]!;
    if (difference !== 0) return difference;
  }
  return end - at - (otherEnd - otherAt);
}

function u16At(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 8) | bytes[at + 1]!;
}
