import { ByteWriter } from '@env-cli/support';

/** Rows up to this length are copied into shared chunks, because a separate array costs ten times as much as the copy. */
const sharedBytesMax = 4 * 1024;
const chunks = new ByteWriter(64 * 1024);

/** Copies a value, because the next read of lmdb-js overwrites its only buffer. */
export function copied(read: Uint8Array): Uint8Array {
  const bytes = plain(read);
  return bytes.length > sharedBytesMax ? bytes.slice() : chunks.raw(bytes).cut();
}

/** lmdb-js returns a `Buffer`, whose `slice` shares memory. The `slice` of a `Uint8Array` copies. */
export function plain(bytes: Uint8Array): Uint8Array {
  return bytes instanceof Buffer ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length) : bytes;
}

/** Options of lmdb-js that decide which memory the keys and values of a range use. The stored bytes and their order are the same. */
export const rowCodecs = {
  separate: { encoding: 'binary', keyEncoding: 'binary' },
  /** Faster, but each row keeps a whole chunk alive. For readers that do not keep rows. */
  shared: {
    encoding: 'binary',
    encoder: { encode: (value: Uint8Array): Uint8Array => value, decode: copied },
    keyEncoder: {
      writeKey: (key: Uint8Array, target: Uint8Array, start: number): number => {
        target.set(key, start);
        return start + key.length;
      },
      readKey: (source: Uint8Array, start: number, end: number): Uint8Array => chunks.range(source, start, end).cut(),
    },
  },
} as const;
