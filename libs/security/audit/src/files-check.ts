import type { ChainPosition, TextHash } from './chain.ts';
import { type AuditGap, checkFile, headerIn } from './file-check.ts';

export interface NamedGap extends Pick<AuditGap, 'kind' | 'line' | 'problem'> {
  /** The name of the file with the gap. */
  readonly name: string;
}

/** The correct part of the files of one member. */
export interface CheckedMember {
  readonly clusterId: string;
  readonly member: number;
  /** The place before the first record. Earlier files were deleted, or were not checked. */
  readonly from: ChainPosition;
  readonly end: ChainPosition;
  readonly file: number;
}

/** Checks several files, and that each file continues the previous one of its member. */
export class FilesCheck {
  readonly #hash: TextHash;
  /** The hashes of records that the cluster stores and no batch has confirmed yet, by member and record. */
  readonly #anchors = new Map<number, Map<number, string>>();
  readonly #members = new Map<string, CheckedMember>();

  constructor(hash: TextHash) {
    this.#hash = hash;
  }

  /** Adds a hash that the cluster stores. Call it before {@link add}. */
  expect(member: number, { sequence, hash }: ChainPosition): void {
    const anchors = this.#anchors.get(member) ?? new Map<number, string>();
    this.#anchors.set(member, anchors.set(sequence, hash));
  }

  /** The first record whose hash in the cluster was not found in the files. Null if there is none. */
  unconfirmed(): { readonly member: number; readonly sequence: number } | null {
    for (const { member, from } of this.#members.values()) {
      const [sequence] = [...(this.#anchors.get(member)?.keys() ?? [])].filter((each) => each > from.sequence);
      if (sequence !== undefined) return { member, sequence };
    }
    return null;
  }

  get members(): readonly CheckedMember[] {
    return [...this.#members.values()];
  }

  /** Checks the next file. The files of a member must arrive in the order of their numbers. Returns the first gap, or null. */
  add(name: string, bytes: Uint8Array): NamedGap | null {
    const { header, end, gap } = checkFile(bytes, this.#hash, ({ sequence, hash }) => {
      const anchors = this.#anchors.get(headerIn(bytes)!.member);
      if (anchors?.get(sequence) === hash) anchors.delete(sequence);
    });
    if (header === null) return { name, ...gap! };
    const key = `${header.clusterId} ${header.member}`;
    const before = this.#members.get(key);
    if (before !== undefined) {
      const { sequence, hash } = header.after;
      if (header.file !== before.file + 1)
        return {
          name,
          kind: 'header',
          line: 1,
          problem: `file ${before.file + 1}.jsonl of member ${header.member} is missing before it`,
        };
      if (sequence !== before.end.sequence || hash !== before.end.hash)
        return {
          name,
          kind: 'header',
          line: 1,
          problem: `it continues after record ${sequence}, but ${before.file}.jsonl ends with record ${before.end.sequence}`,
        };
    }
    const { clusterId, member, file } = header;
    this.#members.set(key, { clusterId, member, file, end, from: before?.from ?? header.after });
    return gap === null ? null : { name, ...gap };
  }
}
