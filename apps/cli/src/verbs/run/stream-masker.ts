import { maskedBytesMin } from './secret-forms.ts';

const mask = Buffer.from('***');
const filterBits = 22;

/** Finds byte strings. A sorted list needs no more memory than they do, unlike an automaton for 2 MiB of secrets in ten forms. */
export class PatternSet {
  readonly #sorted: readonly string[];
  /** Has a bit for the first bytes of each pattern, so that most positions need no search. */
  readonly #filter = new Uint8Array(2 ** filterBits / 8);

  /** Each pattern has one character for each byte, and at least `maskedBytesMin` of them. */
  constructor(patterns: Iterable<string>) {
    this.#sorted = [...new Set(patterns)].toSorted();
    for (const pattern of this.#sorted) {
      const bit = bitOf(Buffer.from(pattern.slice(0, maskedBytesMin), 'latin1'), 0);
      this.#filter[bit >>> 3]! |= 1 << (bit & 7);
    }
  }

  /** The first position from `start` on at which a pattern may begin. */
  nextCandidate(bytes: Buffer, start: number): number {
    const [filter, last] = [this.#filter, bytes.length - maskedBytesMin];
    let at = start;
    for (; at <= last; at++) {
      const bit = bitOf(bytes, at);
      if ((filter[bit >>> 3]! & (1 << (bit & 7))) !== 0) break;
    }
    return at;
  }

  /** The length of the longest pattern at a position, or 0. `isOpen`: further bytes could complete a longer one. */
  matchAt(bytes: Buffer, start: number): { readonly length: number; readonly isOpen: boolean } {
    let [low, high, length] = [0, this.#sorted.length, 0];
    // The patterns from `low` to `high` start with the bytes so far.
    for (let depth = 0; low < high; depth++) {
      if (this.#sorted[low]!.length === depth) [length, low] = [depth, low + 1];
      if (start + depth === bytes.length) return { length, isOpen: low < high };
      const byte = bytes[start + depth]!;
      low = this.#firstAbove(byte - 1, depth, low, high);
      high = this.#firstAbove(byte, depth, low, high);
    }
    return { length, isOpen: false };
  }

  #firstAbove(byte: number, depth: number, from: number, to: number): number {
    let [low, high] = [from, to];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#sorted[middle]!.charCodeAt(depth) > byte) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

function bitOf(bytes: Buffer, at: number): number {
  const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  return Math.imul(word, 0x9e37_79b1) >>> (32 - filterBits);
}

/** Replaces the patterns in one stream. Overlapping ones get one mask. The result does not depend on the ends of the chunks. */
export class StreamMasker {
  /** The end of the input, if it is the start of a pattern. */
  #held: Buffer = Buffer.alloc(0);
  /** The number of held bytes that the last mask already stands for. */
  #covered = 0;

  /** Returns the output that is certain. With `isLast`, it holds nothing back. */
  push(patterns: PatternSet, chunk: Uint8Array, { isLast = false } = {}): Buffer {
    const bytes = Buffer.concat([this.#held, chunk]);
    const output: Buffer[] = [];
    let done = this.#covered;
    let at = patterns.nextCandidate(bytes, 0);
    for (; at < bytes.length; at = patterns.nextCandidate(bytes, at + 1)) {
      const { length, isOpen } = patterns.matchAt(bytes, at);
      if (length > 0 && at >= done) output.push(bytes.subarray(done, at), mask);
      if (length > 0) done = Math.max(done, at + length);
      if (isOpen && !isLast) break;
    }
    output.push(bytes.subarray(done, at));
    [this.#held, this.#covered] = [bytes.subarray(at), Math.max(0, done - at)];
    return Buffer.concat(output);
  }
}
