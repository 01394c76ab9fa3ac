import { wordsOf } from '@env-cli/support';

/** The hash of one row as two signed 32-bit integers. The object is reused: read it before the next call. */
export interface RowHash {
  low: number;
  high: number;
}

// Look up the global once, because this is the innermost loop and some hosts look up globals slowly.
const { imul } = Math;

const hash: RowHash = { low: 0, high: 0 };

/**
 * Hashes the key and value of a row. The result is the same on every machine. Two different functions process 4 bytes at a time,
 * and include the lengths, so that moving a byte between key and value changes the hash.
 *
 * The hash detects corruption on disk and differences between members. It is not secure against attackers.
 */
export function hashRow(key: Uint8Array, value: Uint8Array): RowHash {
  hash.low = 0x9e3779b1 ^ key.length;
  hash.high = 0x85ebca77 ^ value.length;
  mixBytes(key);
  mixBytes(value);
  hash.low = finish(hash.low);
  hash.high = finish(hash.high ^ hash.low);
  return hash;
}

function mixBytes(bytes: Uint8Array): void {
  let { low, high } = hash;
  const length = bytes.length;
  const words = wordsOf(bytes);
  let i = 0;
  // Four words per iteration, because an iteration itself costs as much as the work for one word.
  for (; i + 16 <= length; i += 16) {
    const a = words.getInt32(i, true);
    const b = words.getInt32(i + 4, true);
    const c = words.getInt32(i + 8, true);
    const d = words.getInt32(i + 12, true);
    low = mixLow(mixLow(mixLow(mixLow(low, a), b), c), d);
    high = mixHigh(mixHigh(mixHigh(mixHigh(high, a), b), c), d);
  }
  for (; i + 4 <= length; i += 4) {
    const word = words.getInt32(i, true);
    low = mixLow(low, word);
    high = mixHigh(high, word);
  }
  let rest = 0;
  for (let shift = 0; i < length; i++, shift += 8) rest |= bytes[i]! << shift;
  hash.low = imul(low ^ rest, 0x85ebca6b);
  hash.high = imul(high + rest, 0xc2b2ae35);
}

const mixLow = (low: number, word: number): number => {
  const product = imul(low ^ word, 0xcc9e2d51);
  return (product << 15) | (product >>> 17);
};

const mixHigh = (high: number, word: number): number => {
  const product = imul(high + word, 0x1b873593);
  return (product << 13) | (product >>> 19);
};

/** The finalizer of MurmurHash3 (A. Appleby, public domain): each input bit changes half of the output bits on average. */
export function finish(half: number): number {
  let mixed = half;
  mixed = imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
