import { createHash } from 'node:crypto';

/** The identity of an audit file. Its number alone is none, because each restore starts again with 1. */
export interface FileIdentity {
  readonly createdMs: number;
  readonly number: number;
}

/** The length of the uncompressed content in bytes, and the start of its SHA-256. */
export interface Content {
  readonly bytes: number;
  readonly digest: string;
}

/** A copy of an audit file at a backup place (docs/decisions/0178-audit-copies.md). */
export interface AuditCopy extends FileIdentity, Content {
  readonly name: string;
}

const clusterDigits = 8;
const digestDigits = 16;
const pattern = /^audit-[0-9a-f]{8}-(\d{1,15})-(\d{1,15})-(\d{1,15})-([0-9a-f]{16})\.jsonl\.gz$/;

export function fileKeyOf({ createdMs, number }: FileIdentity): string {
  return `${createdMs}-${number}`;
}

/** The start of the names of all copies of a cluster. It differs from that of backups, so that their lists stay short. */
export function copyNameStartOf(clusterId: string): string {
  return `audit-${clusterId.slice(0, clusterDigits)}-`;
}

export function copyNameOf(clusterId: string, file: FileIdentity, { bytes, digest }: Content): string {
  return `${copyNameStartOf(clusterId)}${fileKeyOf(file)}-${bytes}-${digest}.jsonl.gz`;
}

/** The copies in a list of names by {@link fileKeyOf}, with the newest file first. The longest copy of each file is its first. */
export function copiesByFile(names: readonly string[]): Map<string, AuditCopy[]> {
  const copies = names.flatMap((name) => {
    const [, createdMs, number, bytes, digest] = pattern.exec(name) ?? [];
    return digest === undefined
      ? []
      : { name, createdMs: Number(createdMs), number: Number(number), bytes: Number(bytes), digest };
  });
  return Map.groupBy(
    copies.toSorted((a, b) => b.createdMs - a.createdMs || b.bytes - a.bytes),
    fileKeyOf,
  );
}

/** Reads a content once, and finds the copies that it starts with. They have no record that this content lacks. */
export class ContentScan {
  /** The names of these copies. */
  readonly contained = new Set<string>();
  readonly #hash = createHash('sha256');
  /** The copies that are longer than the content so far, the shortest one last. */
  readonly #longer: AuditCopy[];
  #bytes = 0;

  constructor(copies: readonly AuditCopy[]) {
    this.#longer = copies.toSorted((a, b) => b.bytes - a.bytes);
  }

  get content(): Content {
    return { bytes: this.#bytes, digest: this.#hash.copy().digest('hex').slice(0, digestDigits) };
  }

  add(part: Uint8Array): this {
    const start = this.#bytes;
    const readUpTo = (bytes: number): void => {
      this.#hash.update(part.subarray(this.#bytes - start, bytes - start));
      this.#bytes = bytes;
    };
    while ((this.#longer.at(-1)?.bytes ?? Infinity) <= start + part.length) {
      const { name, bytes, digest } = this.#longer.pop()!;
      readUpTo(bytes);
      if (this.content.digest === digest) this.contained.add(name);
    }
    readUpTo(start + part.length);
    return this;
  }
}
