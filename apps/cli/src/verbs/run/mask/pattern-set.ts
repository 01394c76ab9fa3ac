import { Branch } from './branch.ts';
import { specialBytes, startsOf } from './escapes.ts';
import { maskedBytesMin } from './secret-forms.ts';

const filterBits = 24;
/** A longer pattern is divided into pieces that overlap. This bounds the work for one byte of output, and the output that waits. */
export const patternBytesMax = 128;
/** A piece starts within this many bytes before the last bytes of the previous one. */
const overlap = { searchBytes: 32, bytesMin: 4 } as const;
/** The best first. Output waits while its end is the start of a piece. A piece must not start within a character of UTF-8. */
const pieceStarts = [/[A-Za-z\d][^\r\n]{11}/, /[A-Za-z\d][^\r\n]{5}/, /[A-Za-z\d]/, /[^\s\x80-\xbf]/];

/** The byte strings to mask. */
export class PatternSet {
  readonly root: Branch;
  /** Has a bit for each way in which output can start a pattern, so that most positions need no search. */
  readonly #filter = new Uint8Array(2 ** filterBits / 8);

  /** Each pattern has one character for each byte, and at least `maskedBytesMin` of them. */
  constructor(patterns: Iterable<string>) {
    const pieces: string[] = [];
    for (const pattern of patterns) {
      let at = 0;
      for (; pattern.length - at > patternBytesMax; at = nextPieceStart(pattern, at + patternBytesMax))
        pieces.push(pattern.slice(at, at + patternBytesMax));
      pieces.push(pattern.slice(at));
    }
    for (const piece of pieces) this.#allowStartsOf(piece);
    this.root = new Branch(pieces, 0);
  }

  /** The first position from `start` on at which a pattern may begin. */
  nextCandidate(bytes: Buffer, start: number): number {
    const [filter, last] = [this.#filter, bytes.length - maskedBytesMin];
    let at = start;
    for (; at <= last; at++) {
      const bit = bitOf(headOf(bytes[at]!, bytes[at + 1]!, bytes[at + 2]!, bytes[at + 3]!));
      if ((filter[bit >>> 3]! & (1 << (bit & 7))) !== 0) break;
    }
    return at;
  }

  #allowStartsOf(pattern: string): void {
    const head = headOf(pattern.charCodeAt(0), pattern.charCodeAt(1), pattern.charCodeAt(2), pattern.charCodeAt(3));
    this.#allow(head);
    for (let at = 0; at < maskedBytesMin; at++) {
      const byte = pattern.charCodeAt(at);
      if (specialBytes[byte] === 0) continue;
      for (const start of startsOf(byte, at === 0)) this.#allow(head ^ ((byte ^ start.charCodeAt(0)) << (8 * at)));
      return;
    }
  }

  #allow(head: number): void {
    const bit = bitOf(head);
    this.#filter[bit >>> 3]! |= 1 << (bit & 7);
  }
}

/** The first four bytes as a number, up to the first special one. What follows that byte depends on its escape. */
function headOf(a: number, b: number, c: number, d: number): number {
  const cut = (-specialBytes[a]! << 8) | (-specialBytes[b]! << 16) | (-specialBytes[c]! << 24);
  return (a | (b << 8) | (c << 16) | (d << 24)) & ~cut;
}

function bitOf(head: number): number {
  return Math.imul(head, 0x9e37_79b1) >>> (32 - filterBits);
}

function nextPieceStart(pattern: string, end: number): number {
  const from = end - overlap.bytesMin - overlap.searchBytes;
  const window = pattern.slice(from, end - overlap.bytesMin);
  for (const form of pieceStarts) {
    const at = window.search(form);
    if (at >= 0) return from + at;
  }
  return from;
}
