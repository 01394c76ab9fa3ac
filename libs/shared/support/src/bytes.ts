import { assert } from './assert.ts';
import { decodeName, encodeUtf8 } from './utf8.ts';

/** Compares byte strings like LMDB: as unsigned bytes, and a prefix sorts before longer strings. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length);
  for (let i = 0; i < shared; i++) {
    const difference = a[i]! - b[i]!;
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

/** Lower-case hexadecimal digits, two per byte. */
export function hexOf(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += byte.toString(16).padStart(2, '0');
  return text;
}

/** The largest integer in encoded data: 2^53 − 1, the largest exact `number`. */
export const integerMax = Number.MAX_SAFE_INTEGER;

/** The number of bytes of {@link ByteWriter.varint}. */
export function varintBytes(value: number): number {
  let length = 1;
  for (let limit = 0x80; value >= limit; limit *= 0x80) length++;
  return length;
}

/** Marks a `u32` that is followed by eight bytes, because the value does not fit into four. */
const u32Max = 0xffff_ffff;

/** Up to this length, a loop over the bytes is faster than a native call. */
const shortBytesMax = 12;

/** Up to this length, a loop over the bytes is faster than a view and a native call. */
const rangeBytesMax = 64;

/**
 * Encodes data in a canonical form: integers are big-endian, so that keys sort by number, and lengths are LEB128 varints.
 *
 * The buffer grows as needed. `take` returns a copy of the written bytes, and `cut` returns a view. Both begin a new record.
 */
export class ByteWriter {
  readonly #capacityBytes: number;
  #bytes: Uint8Array<ArrayBuffer>;
  /** The buffer and the length of `#bytes`. Fields are read faster than its getters. */
  #buffer: ArrayBuffer;
  #bufferBytes: number;
  #view: DataView;
  /** The start of the current record in the buffer. */
  #start = 0;
  #length = 0;

  constructor(capacityBytes = 256) {
    this.#capacityBytes = capacityBytes;
    this.#bytes = new Uint8Array(capacityBytes);
    this.#buffer = this.#bytes.buffer;
    this.#bufferBytes = capacityBytes;
    this.#view = new DataView(this.#buffer);
  }

  /** The length of the current record. */
  get length(): number {
    return this.#length - this.#start;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  u16(value: number): this {
    this.#reserve(2);
    this.#view.setUint16(this.#length, value);
    this.#length += 2;
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    this.#view.setUint32(this.#length, value);
    this.#length += 4;
    return this;
  }

  /** An integer of 0 … 2^53 − 1 in eight bytes. */
  u64(value: number): this {
    assert(Number.isSafeInteger(value) && value >= 0, 'an encoded integer is between 0 and 2^53 - 1');
    this.#reserve(8);
    this.#view.setUint32(this.#length, Math.floor(value / 0x1_0000_0000));
    this.#view.setUint32(this.#length + 4, value >>> 0);
    this.#length += 8;
    return this;
  }

  /**
   * An integer of 0 … 2^53 − 1. Uses four bytes below 2^32 − 1, else four bytes 0xff and eight more. For fields that were a u32
   * in earlier versions.
   */
  u32OrU64(value: number): this {
    return value < u32Max ? this.u32(value) : this.u32(u32Max).u64(value);
  }

  /** An integer of 0 … 2^53 − 1 with variable length (LEB128). */
  varint(value: number): this {
    // Most integers are lengths and counts of one byte. This method stays small, so that the compiler inlines it.
    return (value & 0x7f) === value ? this.u8(value) : this.#longVarint(value);
  }

  #longVarint(value: number): this {
    this.#reserve(8);
    const bytes = this.#bytes;
    let at = this.#length;
    let rest = value | 0;
    // Most integers have at most 31 bits and can be split without a division.
    if (rest !== value || rest < 0) {
      assert(Number.isSafeInteger(value) && value >= 0, 'an encoded integer is between 0 and 2^53 - 1');
      // `rest` contains the lowest 32 bits. Of 53 bits, 25 remain after four groups of 7.
      bytes[at++] = (rest & 0x7f) | 0x80;
      bytes[at++] = ((rest >>> 7) & 0x7f) | 0x80;
      bytes[at++] = ((rest >>> 14) & 0x7f) | 0x80;
      bytes[at++] = ((rest >>> 21) & 0x7f) | 0x80;
      rest = Math.floor(value / 0x1000_0000);
    }
    while (rest > 0x7f) {
      bytes[at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    bytes[at++] = rest;
    this.#length = at;
    return this;
  }

  /** Bytes without a length. */
  raw(bytes: Uint8Array): this {
    const { length } = bytes;
    this.#reserve(length);
    if (length > shortBytesMax) {
      this.#bytes.set(bytes, this.#length);
    } else {
      const own = this.#bytes;
      const at = this.#length;
      for (let i = 0; i < length; i++) own[at + i] = bytes[i]!;
    }
    this.#length += length;
    return this;
  }

  /** The bytes from `start` to `end`, without a length. For short ranges, this is faster than {@link raw} with a view. */
  range(bytes: Uint8Array, start: number, end: number): this {
    const length = end - start;
    if (length > rangeBytesMax) return this.raw(bytes.subarray(start, end));
    this.#reserve(length);
    const own = this.#bytes;
    const at = this.#length - start;
    for (let i = start; i < end; i++) own[at + i] = bytes[i]!;
    this.#length += length;
    return this;
  }

  /** A varint length, then the bytes. */
  bytes(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes);
  }

  /** A varint length in bytes, then the string in UTF-8. */
  text(text: string): this {
    const { length } = text;
    // Most strings are short ASCII names. They have a one-byte length and one byte per character, and need no temporary array.
    if (length > 0x7f) return this.bytes(encodeUtf8(text));
    this.#reserve(length + 1);
    const bytes = this.#bytes;
    let at = this.#length;
    bytes[at++] = length;
    for (let i = 0; i < length; i++) {
      const unit = text.charCodeAt(i);
      if (unit > 0x7f) return this.bytes(encodeUtf8(text));
      bytes[at++] = unit;
    }
    this.#length = at;
    return this;
  }

  /** An ASCII string, one byte per character, without a length. */
  ascii(text: string): this {
    const { length } = text;
    this.#reserve(length);
    const bytes = this.#bytes;
    let at = this.#length;
    for (let i = 0; i < length; i++) bytes[at++] = text.charCodeAt(i);
    this.#length = at;
    return this;
  }

  /** Returns a copy of the record and empties the writer. */
  take(): Uint8Array<ArrayBuffer> {
    const taken = this.#bytes.slice(this.#start, this.#length);
    this.#length = this.#start;
    return taken;
  }

  /**
   * Returns the record as a view that is never overwritten, and empties the writer.
   *
   * Views share their memory, and each one keeps all of it alive. Use them for short-lived data, or for records that are kept
   * together. They avoid the many small allocations of `take`.
   */
  cut(): Uint8Array<ArrayBuffer> {
    const cut = new Uint8Array(this.#buffer, this.#start, this.length);
    this.#start = this.#length;
    return cut;
  }

  /** Returns the record as a view that the next write overwrites, and empties the writer. The caller must copy it immediately. */
  lend(): Uint8Array<ArrayBuffer> {
    const lent = new Uint8Array(this.#buffer, this.#start, this.length);
    this.#length = this.#start;
    return lent;
  }

  /** Empties the writer completely. The next records overwrite all views of {@link cut}. */
  recycle(): void {
    this.#start = 0;
    this.#length = 0;
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes > this.#bufferBytes) this.#grow(bytes);
  }

  #grow(bytes: number): void {
    const needed = this.#length - this.#start + bytes;
    // Cut records stay in the old buffer. The new buffer has the default capacity again, unless the record is larger.
    const grown = new Uint8Array(Math.max(needed * (this.#start === 0 ? 2 : 1), this.#capacityBytes));
    grown.set(this.#bytes.subarray(this.#start, this.#length));
    this.#bytes = grown;
    this.#buffer = grown.buffer;
    this.#bufferBytes = grown.length;
    this.#view = new DataView(this.#buffer);
    this.#length -= this.#start;
    this.#start = 0;
  }
}

/** Most optional fields are empty, and a view needs a hundred bytes. */
const none = new Uint8Array(0);

/** Thrown by {@link ByteReader} if the bytes end early, continue after the end, or contain an integer above 2^53 − 1. */
export class MalformedBytes extends Error {
  override readonly name = 'MalformedBytes';
}

/** Reads what a {@link ByteWriter} wrote. Checks every read, because data from disk or from a peer is not trusted. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #at: number;

  /** Reads from the offset `at` on. */
  constructor(bytes: Uint8Array, at = 0) {
    this.#bytes = bytes;
    this.#at = at;
  }

  /** The number of unread bytes. */
  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  /** The offset of the next read. */
  get position(): number {
    return this.#at;
  }

  u8(): number {
    return this.#bytes[this.#advance(1)]!;
  }

  u16(): number {
    const at = this.#advance(2);
    return (this.#bytes[at]! << 8) | this.#bytes[at + 1]!;
  }

  u32(): number {
    return this.#u32At(this.#advance(4));
  }

  u64(): number {
    const at = this.#advance(8);
    const high = this.#u32At(at);
    if (high > 0x1f_ffff) throw new MalformedBytes(`an integer above 2^53 - 1 at byte ${at}`);
    return high * 0x1_0000_0000 + this.#u32At(at + 4);
  }

  /** Reads what {@link ByteWriter.u32OrU64} wrote. */
  u32OrU64(): number {
    const short = this.u32();
    if (short < u32Max) return short;
    const value = this.u64();
    // Each number has exactly one encoding.
    if (value < u32Max) throw new MalformedBytes(`an integer with too many bytes before byte ${this.#at}`);
    return value;
  }

  varint(): number {
    const first = this.#bytes[this.#at];
    if (first !== undefined && first < 0x80) {
      this.#at++;
      return first;
    }
    return this.#longVarint();
  }

  #longVarint(): number {
    // Up to 28 bits, the engine keeps the result as an integer. Objects store any other number in memory of its own.
    const bytes = this.#bytes;
    for (let count = 0, short = 0; count < 4; count++) {
      const byte = bytes[this.#at + count] ?? 0;
      if (byte === 0) break;
      short |= (byte & 0x7f) << (7 * count);
      if (byte >= 0x80) continue;
      this.#at += count + 1;
      return short;
    }
    return this.#anyVarint();
  }

  #anyVarint(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < 8; count++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        // Each number has exactly one encoding, because encoded records are compared. A trailing zero group would be a second
        // one.
        if ((byte === 0 && count > 0) || value > integerMax) break;
        return value;
      }
      scale *= 0x80;
    }
    throw new MalformedBytes(`an invalid integer before byte ${this.#at}`);
  }

  /** The next `length` bytes, as a view without a copy. */
  raw(length: number): Uint8Array {
    if (length === 0) return none;
    const at = this.#advance(length);
    return this.#bytes.subarray(at, at + length);
  }

  /** Skips the next `length` bytes. */
  skip(length: number): void {
    this.#advance(length);
  }

  /** Skips varints without checking their values. */
  skipVarints(count: number): this {
    const bytes = this.#bytes;
    let at = this.#at;
    for (let left = count; left > 0; left--) while ((bytes[at++] ?? 0) >= 0x80);
    this.#advance(at - this.#at);
    return this;
  }

  /** Skips what {@link bytes} reads. */
  skipBytes(): this {
    this.#advance(this.varint());
    return this;
  }

  /** A varint length, then the bytes, as a view. */
  bytes(): Uint8Array {
    return this.raw(this.varint());
  }

  text(): string {
    const at = this.#at;
    const length = this.varint();
    const start = this.#advance(length);
    try {
      return decodeName(this.#bytes, start, start + length);
    } catch {
      throw new MalformedBytes(`a string at byte ${at} that is not valid UTF-8`);
    }
  }

  /** A varint count, then that many items. */
  list<T>(readItem: (reader: this) => T): T[] {
    const count = this.varint();
    // Most lists have one item, and an array that grows reserves space for 17.
    if (count === 1) return [readItem(this)];
    const items: T[] = [];
    for (let left = count; left > 0; left--) items.push(readItem(this));
    return items;
  }

  /** Throws if bytes remain. They would otherwise be lost without notice. */
  end(): void {
    if (this.remaining !== 0) throw new MalformedBytes(`${this.remaining} extra bytes after byte ${this.#at}`);
  }

  #u32At(at: number): number {
    const bytes = this.#bytes;
    return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
  }

  #advance(length: number): number {
    const at = this.#at;
    if (length > this.#bytes.length - at)
      throw new MalformedBytes(`an end within a field of ${length} bytes at byte ${at} of ${this.#bytes.length}`);
    this.#at = at + length;
    return at;
  }
}
