import type { FileHandle } from 'node:fs/promises';

import { seal, sealMagic, unseal } from '../live/cache/seal.ts';

/** An environment has at most 2 MiB of values, and JSON needs up to 6 bytes for one byte. */
const recordBytesMax = 32 * 1024 * 1024;
const lengthBytes = 4;
const tagBytes = 16;

/** The end of a record. */
export interface Position {
  readonly bytes: number;
  /** The authentication tag of the record, to which the next one is bound. */
  readonly link: string;
}

export const firstPosition: Position = { bytes: 0, link: '' };

/** The format of a journal: encrypted records, each after its length. */
export class JournalRecords {
  readonly #key: Uint8Array;
  readonly #binding: string;

  constructor(key: Uint8Array, binding: string) {
    this.#key = key;
    this.#binding = binding;
  }

  async append(file: FileHandle, after: Position, text: string): Promise<Position> {
    const sealed = seal(text, this.#key, this.#binding + after.link);
    const framed = Buffer.concat([Buffer.alloc(lengthBytes), sealed]);
    framed.writeUInt32BE(sealed.length);
    await file.writeFile(framed);
    return next(after, sealed);
  }

  /** Reports all complete records. Returns false if the file is damaged in another way than by an interrupted write at its end. */
  async read(file: FileHandle, onRecord: (text: string, end: Position) => void): Promise<boolean> {
    const { size } = await file.stat();
    const take = async (at: number, length: number): Promise<Buffer> =>
      (await file.read(Buffer.alloc(length), 0, length, at)).buffer;
    for (let at = firstPosition; at.bytes + lengthBytes < size;) {
      const length = (await take(at.bytes, lengthBytes)).readUInt32BE();
      const restBytes = size - at.bytes - lengthBytes;
      if (length > recordBytesMax) return false;
      const sealed = await take(at.bytes + lengthBytes, Math.min(length, restBytes));
      const content = unseal(sealed, this.#key, this.#binding + at.link);
      if (content.kind === 'refused')
        return restBytes <= recordBytesMax && isInterrupted(await take(at.bytes + lengthBytes, restBytes), length);
      if (sealed.length !== length) return false;
      at = next(at, sealed);
      onRecord(content.text, at);
    }
    return true;
  }
}

function next({ bytes }: Position, sealed: Buffer): Position {
  return { bytes: bytes + lengthBytes + sealed.length, link: sealed.subarray(-tagBytes).toString('hex') };
}

/** Whether the rest of a file is the beginning of one record. A damaged length can also point beyond the end, but then other records follow. */
function isInterrupted(rest: Buffer, length: number): boolean {
  // After a power loss, a file can have its new size, with zeros in place of the data. A few zeros can be part of a tag.
  const dataBytes = rest.findLastIndex((byte) => byte !== 0) + 1;
  const writtenBytes = rest.length - dataBytes >= tagBytes ? dataBytes : rest.length;
  return (writtenBytes === 0 || writtenBytes < length) && !rest.includes(sealMagic, 1);
}
