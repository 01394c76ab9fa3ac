const copy = new Uint8Array(8 * 1024);
const copyView = new DataView(copy.buffer);

/**
 * A view that reads `bytes` four at a time, from offset 0 on. It can be longer than `bytes`, and is valid until the next call.
 *
 * Short arrays are copied, because a new view costs more than the copy.
 */
export function wordsOf(bytes: Uint8Array): DataView {
  if (bytes.length > copy.length) return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  copy.set(bytes);
  return copyView;
}
