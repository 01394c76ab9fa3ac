import { promisify } from 'node:util';
import { brotliCompress, brotliDecompress, constants } from 'node:zlib';
import { MalformedBytes } from '@env-cli/support';

/** Quality 1 compresses rows faster than a thread reads them. Quality 0 is not faster. */
const params = { [constants.BROTLI_PARAM_QUALITY]: 1 };

/** Compresses in the thread pool. */
export function compress(bytes: Uint8Array): Promise<Uint8Array> {
  return promisify(brotliCompress)(bytes, { params, chunkSize: chunkBytesFor(bytes.length) });
}

/** Decompresses in the thread pool. Rejects with `MalformedBytes` unless the result has `length` bytes, and stops at this length. */
export async function decompress(bytes: Uint8Array, length: number): Promise<Uint8Array> {
  const options = { maxOutputLength: length, chunkSize: chunkBytesFor(length) };
  const result = await promisify(brotliDecompress)(bytes, options).catch(() => null);
  if (result?.length !== length) throw new MalformedBytes('a block that cannot be decompressed');
  // The `slice` of a `Buffer` would not copy.
  return new Uint8Array(result.buffer, result.byteOffset, length);
}

/** The whole result fits into one chunk, because zlib waits for the event loop after each full chunk. */
function chunkBytesFor(length: number): number {
  return length + constants.Z_MIN_CHUNK;
}
