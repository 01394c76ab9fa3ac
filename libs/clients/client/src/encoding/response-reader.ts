import { type DescMessage, fromBinary, mergeFromBinary, type MessageShape } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';

import { EnvCliError } from '../errors/error.ts';
import { numberOf } from './numbers.ts';

/** Up to this length, an ASCII string is created faster from its character codes than by a call of the runtime. */
const shortStringBytesMax = 24;
/** A reused array of character codes for each length. */
const codesByLength = Array.from({ length: shortStringBytesMax + 1 }, (_, length) => Array.from({ length }, () => 0));

/** `uint32` returns all bits of an integer of this encoded length. */
const smallIntegerBytesMax = 4;

const withoutUnknownFields = { readUnknownFields: false } as const;

/** Calls `read` with a reader of the bytes. Throws MALFORMED_ANSWER if they are not valid. */
export function decode<T>(bytes: Buffer, read: (reader: ResponseReader) => T): T {
  try {
    return read(new ResponseReader(bytes));
  } catch (cause) {
    if (cause instanceof EnvCliError) throw cause;
    throw new EnvCliError({ reason: 'MALFORMED_ANSWER', message: 'the response cannot be decoded', cause });
  }
}

/** Reads the frequent fields of a response directly, and passes the others to generated code. All methods throw if the bytes are not valid. */
export class ResponseReader extends BinaryReader {
  readonly #bytes: Buffer;
  /** The position of the tag of the current field. */
  #fieldStart = 0;

  constructor(bytes: Buffer) {
    super(bytes);
    this.#bytes = bytes;
  }

  /** Whether the message that ends at `end` has another field. */
  hasField(end: number): boolean {
    if (this.pos > end) throw new RangeError('a field exceeds its message');
    return this.pos < end;
  }

  /** Reads a tag, and returns the number of its field. */
  field(): number {
    this.#fieldStart = this.pos;
    const tag = this.#bytes[this.pos]!;
    const isShortAndValid = tag >= 8 && tag < 0x80 && (tag & 7) <= 5;
    if (!isShortAndValid) return this.tag()[0];
    this.pos++;
    return tag >> 3;
  }

  /** Reads the length of a field, and returns the end of its content. */
  end(): number {
    const end = this.uint32() + this.pos;
    if (end > this.len) throw new RangeError('a field exceeds the response');
    return end;
  }

  /** Reads an int64, with the check of {@link numberOf}. */
  natural(): number {
    const start = this.pos;
    const small = this.uint32();
    if (this.pos - start <= smallIntegerBytesMax) return small;
    this.pos = start;
    return numberOf(this.int64() as bigint);
  }

  /** Each string is a copy. A slice of one long string would be cheaper, but would keep all secrets of the response in memory. */
  override string(): string {
    const lengthStart = this.pos;
    const end = this.end();
    const start = this.pos;
    this.pos = end;
    if (end - start <= shortStringBytesMax) {
      const bytes = this.#bytes;
      const codes = codesByLength[end - start]!;
      let bits = 0;
      for (let i = 0; i < codes.length; i++) bits |= codes[i] = bytes[start + i]!;
      if (bits < 0x80) return String.fromCharCode(...codes);
    }
    const decoded = this.#bytes.toString(undefined, start, end);
    if (!decoded.includes('\ufffd')) return decoded;
    // The replacement character is either content or a sign of invalid UTF-8.
    this.pos = lengthStart;
    return super.string(true);
  }

  /** Returns the content of a field without a copy. */
  override bytes(): Buffer {
    const end = this.end();
    return this.#take(this.pos, end);
  }

  /** Decodes a whole message with generated code, and continues after it. */
  message<D extends DescMessage>(schema: D, { start, end }: { readonly start: number; readonly end: number }): MessageShape<D> {
    return fromBinary(schema, this.#take(start, end), withoutUnknownFields);
  }

  /** Decodes the current field into `message` with generated code. */
  mergeField<D extends DescMessage>(schema: D, message: MessageShape<D>): void {
    this.skipField();
    mergeFromBinary(schema, message, this.#take(this.#fieldStart, this.pos), withoutUnknownFields);
  }

  skipField(): void {
    this.pos = this.#fieldStart;
    const [field, wireType] = this.tag();
    this.skip(wireType, field);
  }

  #take(start: number, end: number): Buffer {
    this.pos = end;
    return this.#bytes.subarray(start, end);
  }
}
