// A Bloom filter in which all bits of a key are in one word, so that a test needs one access to the memory.
// With a word for each key, about one of 1,000 absent keys passes it.
// Filters are stored, so a change of these functions needs a new format.

const { imul } = Math;

/** A 32-bit hash of the key from `start` to `end` (FNV-1a). */
export function hashKey(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = start; at < end; at++) hash = imul(hash ^ bytes[at]!, 0x01000193);
  return hash ^ (hash >>> 16);
}

/** The bits that a key sets in its word: up to six. */
export function bitsOf(hash: number): number {
  const mixed = imul(hash ^ (hash >>> 15), 0x85ebca6b);
  let bits = 0;
  // A shift uses only the lowest five bits of its count.
  for (let from = 2; from < 32; from += 5) bits |= 1 << (mixed >>> from);
  return bits;
}

/** The filter for the keys with these hashes. Its length is a power of two. */
export function buildFilter(hashes: readonly number[]): Int32Array {
  const filter = new Int32Array(2 ** Math.ceil(Math.log2(hashes.length)));
  for (const hash of hashes) filter[hash & (filter.length - 1)]! |= bitsOf(hash);
  return filter;
}

/** False if the key is absent. `bits` is the result of {@link bitsOf}. */
export function mayContain(filter: Int32Array, hash: number, bits: number): boolean {
  return (filter[hash & (filter.length - 1)]! & bits) === bits;
}
