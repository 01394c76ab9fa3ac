import { crc32 } from 'node:zlib';
import { ByteReader, type ByteWriter, MalformedBytes } from '@env-cli/support';

import { repairBySnapshot } from '../data-directory-refused.ts';

/** The write buffer does not contain what the store wrote. A read could otherwise return an outdated row. */
export class BufferDamaged extends MalformedBytes {
  readonly code = 'state-damaged';

  constructor(what: string) {
    super(`The write buffer in the state file is damaged: ${what}. ${repairBySnapshot}`);
  }
}

const checksumBytes = 4;

/** Appends a CRC-32 to the record of a writer, and lends the result. A scrub checks the rows, but not the data that leads to them. */
export function withChecksum(writer: ByteWriter): Uint8Array {
  const bytes = writer.lend().slice();
  return writer.raw(bytes).u32(crc32(bytes)).lend();
}

/** Reads the result of {@link withChecksum}. `what` names it in an error. */
export function checkedReader(bytes: Uint8Array, what: string): ByteReader {
  const end = bytes.length - checksumBytes;
  if (end < 0 || new ByteReader(bytes.subarray(end)).u32() !== crc32(bytes.subarray(0, end)))
    throw new BufferDamaged(`${what} does not match its checksum`);
  return new ByteReader(bytes.subarray(0, end));
}
