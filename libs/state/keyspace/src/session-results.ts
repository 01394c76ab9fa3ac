import type { ByteReader, ByteWriter } from '@env-cli/support';

import type { Revision } from './revision.ts';

/** The recorded result of a command in a session: a code that the caller defines (u8), and a revision. */
export interface SessionResult {
  readonly code: number;
  readonly revision: Revision;
}

/** Distinguishes a retry from another command with the same sequence number. */
export interface Fingerprint {
  /**
   * How the fingerprint was computed (u8, defined by the caller). Fingerprints of different kinds cannot be compared. 0: sessions
   * record none.
   */
  readonly kind: number;
  /** 0 … 2^32 − 1. 0: the command has no fingerprint and may be a retry of any other. */
  readonly value: number;
}

/** The recorded results of a session, sorted by sequence number. Most are added at the end and removed at the start. */
export class SessionResults {
  #sequences: number[] = [];
  #codes: number[] = [];
  #revisions: number[] = [];
  #fingerprints: number[] = [];
  /** Results before this position were dropped. They are removed from the arrays when they make up half of them. */
  #start = 0;

  get size(): number {
    return this.#sequences.length - this.#start;
  }

  get(sequence: number): SessionResult | null {
    const at = this.#placeOf(sequence);
    if (this.#sequences[at] !== sequence) return null;
    return { code: this.#codes[at]!, revision: this.#revisions[at]! as Revision };
  }

  /** The fingerprint of a command; 0 if it has none or was dropped. */
  fingerprintOf(sequence: number): number {
    const at = this.#placeOf(sequence);
    return this.#sequences[at] === sequence ? this.#fingerprints[at]! : 0;
  }

  add(sequence: number, result: SessionResult, fingerprint: number): void {
    const at = this.#placeOf(sequence);
    if (at === this.#sequences.length) {
      this.#sequences.push(sequence);
      this.#codes.push(result.code);
      this.#revisions.push(result.revision);
      this.#fingerprints.push(fingerprint);
      return;
    }
    this.#sequences.splice(at, 0, sequence);
    this.#codes.splice(at, 0, result.code);
    this.#revisions.splice(at, 0, result.revision);
    this.#fingerprints.splice(at, 0, fingerprint);
  }

  /** Drops the results of all sequence numbers below `sequence`. */
  dropBelow(sequence: number): void {
    while (this.#start < this.#sequences.length && this.#sequences[this.#start]! < sequence) this.#start++;
    if (this.#start * 2 < this.#sequences.length) return;
    this.#sequences.splice(0, this.#start);
    this.#codes.splice(0, this.#start);
    this.#revisions.splice(0, this.#start);
    this.#fingerprints.splice(0, this.#start);
    this.#start = 0;
  }

  /**
   * Encodes the number of results, then for each the difference to the previous sequence number, code, revision and, if
   * requested, the fingerprint as u32.
   */
  encode(writer: ByteWriter, withFingerprints: boolean): void {
    writer.varint(this.size);
    let before = 0;
    for (let i = this.#start; i < this.#sequences.length; i++) {
      const sequence = this.#sequences[i]!;
      writer
        .varint(sequence - before)
        .u8(this.#codes[i]!)
        .varint(this.#revisions[i]!);
      if (withFingerprints) writer.u32(this.#fingerprints[i]!);
      before = sequence;
    }
  }

  /** Reads what {@link encode} wrote. */
  static decode(reader: ByteReader, withFingerprints: boolean): SessionResults {
    const results = new SessionResults();
    let sequence = 0;
    for (let left = reader.varint(); left > 0; left--) {
      sequence += reader.varint();
      results.#sequences.push(sequence);
      results.#codes.push(reader.u8());
      results.#revisions.push(reader.varint());
      results.#fingerprints.push(withFingerprints ? reader.u32() : 0);
    }
    return results;
  }

  /** The position of the first recorded sequence number that is not below `sequence`. */
  #placeOf(sequence: number): number {
    const sequences = this.#sequences;
    if (sequences.length === this.#start || sequences.at(-1)! < sequence) return sequences.length;
    let low = this.#start;
    let high = sequences.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (sequences[middle]! < sequence) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
