/** Wire types of protobuf (protobuf.dev/programming-guides/encoding). */
const varintType = 0;
const bytesType = 2;

/** ASCII strings up to this length are copied character by character, which is faster than a call of the runtime. */
const shortStringLengthMax = 48;

const hexDigits = Buffer.from('0123456789abcdef');

/**
 * Writes protobuf messages without intermediate objects. Generated code creates an object for each message, which costs three times
 * as much CPU time, most of it in the garbage collector.
 *
 * Methods omit fields with their default value, as proto3 requires. The `present…` methods always write the field: use them for `optional`
 * fields, for fields of a `oneof` and for elements of `repeated` fields.
 */
export class ProtoWriter {
  readonly #capacityBytes: number;
  readonly #retainedBytesMax: number;
  #bytes: Buffer;
  #length = 0;

  /** `retainedBytesMax`: after {@link take}, a larger buffer is released. */
  constructor(capacityBytes = 4_096, retainedBytesMax = Infinity) {
    this.#capacityBytes = capacityBytes;
    this.#retainedBytesMax = retainedBytesMax;
    this.#bytes = Buffer.allocUnsafeSlow(capacityBytes);
  }

  /** Number of bytes written. */
  get length(): number {
    return this.#length;
  }

  /** Removes everything after `length`. */
  truncate(length: number): void {
    this.#length = length;
  }

  /** Returns a copy of the written bytes and empties the writer. */
  take(): Buffer {
    const taken = this.copyFrom(0);
    this.#length = 0;
    if (this.#bytes.length > this.#retainedBytesMax) this.#bytes = Buffer.allocUnsafeSlow(this.#capacityBytes);
    return taken;
  }

  /** Returns a copy of the bytes from `start` on. */
  copyFrom(start: number): Buffer {
    const copy = Buffer.allocUnsafe(this.#length - start);
    this.#bytes.copy(copy, 0, start, this.#length);
    return copy;
  }

  /** An integer from 0 to 2^53 − 1, or an enum. */
  uint(field: number, value: number): void {
    if (value !== 0) this.presentUint(field, value);
  }

  presentUint(field: number, value: number): void {
    this.#tag(field, varintType);
    this.#varint(value);
  }

  /** Any int64. */
  int64(field: number, value: bigint): void {
    if (value === 0n) return;
    this.#tag(field, varintType);
    this.#varint64(value);
  }

  /** A `repeated` field of any int64. */
  packedInt64(field: number, values: readonly bigint[]): void {
    if (values.length === 0) return;
    const start = this.begin(field);
    for (const value of values) this.#varint64(value);
    this.end(start);
  }

  bool(field: number, value: boolean): void {
    if (value) this.presentUint(field, 1);
  }

  string(field: number, value: string): void {
    if (value === '') return;
    this.#tag(field, bytesType);
    if (value.length <= shortStringLengthMax && this.#shortAscii(value)) return;
    const length = Buffer.byteLength(value);
    this.#varint(length);
    this.#reserve(length);
    this.#bytes.write(value, this.#length);
    this.#length += length;
  }

  /** Bytes, or a string in UTF-8. */
  bytes(field: number, value: Uint8Array): void {
    if (value.length > 0) this.presentBytes(field, value);
  }

  presentBytes(field: number, value: Uint8Array): void {
    this.#tag(field, bytesType);
    this.#varint(value.length);
    this.raw(value);
  }

  /** The bytes from `start` to `end`. For short ranges, this is faster than {@link presentBytes} with a view. */
  presentRange(field: number, source: Uint8Array, start: number, end: number): void {
    if (end - start > shortStringLengthMax) return this.presentBytes(field, source.subarray(start, end));
    this.#tag(field, bytesType);
    this.#reserve(1 + shortStringLengthMax);
    const bytes = this.#bytes;
    let at = this.#length;
    bytes[at++] = end - start;
    for (let i = start; i < end; i++) bytes[at++] = source[i]!;
    this.#length = at;
  }

  /** Bytes as a string of lower-case hexadecimal digits. */
  hex(field: number, value: Uint8Array): void {
    this.#tag(field, bytesType);
    this.#varint(value.length * 2);
    this.#reserve(value.length * 2);
    const bytes = this.#bytes;
    let at = this.#length;
    for (let i = 0; i < value.length; i++) {
      bytes[at++] = hexDigits[value[i]! >> 4]!;
      bytes[at++] = hexDigits[value[i]! & 15]!;
    }
    this.#length = at;
  }

  /** Encoded fields. */
  raw(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /** Begins a nested message. Everything until {@link end} belongs to it. Returns the position that `end` needs. */
  begin(field: number): number {
    this.#tag(field, bytesType);
    this.#reserve(1);
    // One byte holds lengths up to 127. `end` moves the message if its length needs more.
    return ++this.#length;
  }

  /** Ends the nested message that began at `start`. */
  end(start: number): void {
    const length = this.#length - start;
    const extra = varintBytes(length) - 1;
    if (extra > 0) {
      this.#reserve(extra);
      this.#bytes.copyWithin(start + extra, start, this.#length);
    }
    this.#length = start - 1;
    this.#varint(length);
    this.#length += length;
  }

  /** Writes the length and the characters of a short ASCII string. Returns false, without a change, for other strings. */
  #shortAscii(value: string): boolean {
    this.#reserve(1 + shortStringLengthMax);
    const bytes = this.#bytes;
    let at = this.#length + 1;
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code > 0x7f) return false;
      bytes[at++] = code;
    }
    bytes[this.#length] = value.length;
    this.#length = at;
    return true;
  }

  #tag(field: number, type: number): void {
    this.#varint(field * 8 + type);
  }

  #varint(value: number): void {
    this.#reserve(8);
    let rest = value;
    while (rest > 0x7f) {
      this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#length++] = rest;
  }

  #varint64(value: bigint): void {
    // Each operation on a bigint allocates memory.
    if (value >= 0n && value <= 0xffff_ffffn) return this.#varint(Number(value));
    let rest = BigInt.asUintN(64, value);
    this.#reserve(10);
    while (rest > 0x7fn) {
      this.#bytes[this.#length++] = Number(rest & 0x7fn) | 0x80;
      rest >>= 7n;
    }
    this.#bytes[this.#length++] = Number(rest);
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2));
    // Copies the whole buffer, because `end` writes a length before bytes that exist already.
    this.#bytes.copy(grown);
    this.#bytes = grown;
  }
}

/** Encoded size of an integer from 0 to 2^53 − 1. */
function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest > 0x7f; rest = Math.floor(rest / 0x80)) bytes++;
  return bytes;
}
