import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, MalformedBytes } from '@env-cli/support';

/** The header of a small file: eight characters for its kind, and its format version. */
export interface SealedKind {
  readonly magic: string;
  readonly format: number;
}

/** The file is intact and of the right kind, but has an unsupported format version. */
export class OtherFormat extends MalformedBytes {
  readonly format: number;

  constructor(format: number, readable: number) {
    super(`its format is ${format}, but this program supports format ${readable}`);
    this.format = format;
  }
}

/** Encodes a small file: kind, format, the data from `write`, and a CRC-32 of everything. */
export function seal(kind: SealedKind, write: (writer: ByteWriter) => void): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter().text(kind.magic).u16(kind.format);
  write(writer);
  const body = writer.take();
  return writer.raw(body).u32(crc32(body)).take();
}

/**
 * Decodes a file written by {@link seal}. Throws `MalformedBytes` on another kind or a wrong checksum, {@link OtherFormat} on
 * another format.
 */
export function unseal<T>(kind: SealedKind, bytes: Uint8Array, read: (reader: ByteReader) => T): T {
  const bodyBytes = bytes.length - 4;
  if (bodyBytes < 0) throw new MalformedBytes('it is truncated');
  if (new ByteReader(bytes.subarray(bodyBytes)).u32() !== crc32(bytes.subarray(0, bodyBytes))) {
    throw new MalformedBytes('its checksum is wrong');
  }
  const reader = new ByteReader(bytes.subarray(0, bodyBytes));
  if (reader.text() !== kind.magic) throw new MalformedBytes('it is a file of another kind');
  const format = reader.u16();
  if (format !== kind.format) throw new OtherFormat(format, kind.format);
  const value = read(reader);
  reader.end();
  return value;
}
