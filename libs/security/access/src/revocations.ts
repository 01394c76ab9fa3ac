import { bytesOfBinaryString, readClusterIdentity, type ReadTables, revocationsLevel } from '@env-cli/keyspace';
import { encodeUtf8, sha256 } from '@env-cli/support';

import { type Identity, subjectsOf } from './subject.ts';

/** The row is a Bloom filter. It forgets nothing, and after 5,000 subjects it wrongly contains 1 of 200 others. */
export const revocationsKey = 'v';
const filterBytes = 8_192;
const bitsPerSubject = 4;

/** Stands for all issuers that were removed or changed. No grant can have this subject. */
export const anyIssuer = '*';

/** The subjects that have lost a grant. */
export class Revocations {
  readonly #filter: Uint8Array | undefined;

  constructor(filter: Uint8Array | undefined) {
    this.#filter = filter;
  }

  /** Null if the state keeps no record. */
  static read(tables: ReadTables): Revocations | null {
    if ((readClusterIdentity(tables)?.featureLevel ?? 0) < revocationsLevel) return null;
    const row = tables.get('access', bytesOfBinaryString(revocationsKey));
    return new Revocations(row && Uint8Array.from(row));
  }

  /** Whether the identity can have lost a grant: its own, that of a group, or that of a pattern. */
  concern(identity: Identity): boolean {
    return subjectsOf(identity).some((subject) => [subject, ...patternsOf(subject)].some((each) => this.has(each)));
  }

  has(subject: string): boolean {
    const filter = this.#filter;
    return filter !== undefined && bitsOf(subject).every((bit) => (filter[bit >> 3]! & (1 << (bit & 7))) !== 0);
  }
}

/** The row with one more subject. */
export function withRevocation(row: Uint8Array | undefined, subject: string): Uint8Array {
  const filter = row === undefined ? new Uint8Array(filterBytes) : Uint8Array.from(row);
  for (const bit of bitsOf(subject)) filter[bit >> 3]! |= 1 << (bit & 7);
  return filter;
}

function bitsOf(subject: string): number[] {
  const hash = sha256(encodeUtf8(subject));
  return Array.from({ length: bitsPerSubject }, (_, at) => hash[2 * at]! * 256 + hash[2 * at + 1]!);
}

function patternsOf(subject: string): string[] {
  return [...subject.matchAll(/[/:]/g)].map(({ index }) => `${subject.slice(0, index + 1)}*`);
}
